package com.baomidou.dynamic.datasource.annotation;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/**
 * A substitute for the annotation of dynamic-datasource, which is recognized by its name.
 */
@Retention(RetentionPolicy.RUNTIME)
public @interface DSTransactional {

}
