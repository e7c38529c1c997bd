package org.apache.seata.spring.annotation;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/**
 * A substitute for the annotation of Seata, which is recognized by its name.
 */
@Retention(RetentionPolicy.RUNTIME)
public @interface GlobalTransactional {

}
