/**
 * A test substitute for an annotation of Seata.
 */
@NullMarked
package org.apache.seata.spring.annotation;

import org.jspecify.annotations.NullMarked;
