/**
 * A test substitute for an annotation of Seata 1.
 */
@NullMarked
package io.seata.spring.annotation;

import org.jspecify.annotations.NullMarked;
