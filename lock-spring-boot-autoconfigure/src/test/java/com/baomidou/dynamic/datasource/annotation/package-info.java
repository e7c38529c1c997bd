/**
 * A test substitute for an annotation of dynamic-datasource.
 */
@NullMarked
package com.baomidou.dynamic.datasource.annotation;

import org.jspecify.annotations.NullMarked;
