package io.distributedlock.boot.autoconfigure.spelling;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.context.annotation.Conditional;

/**
 * Matches if all the given properties below {@code distributed-lock} are true. Unlike
 * {@code @ConditionalOnProperty}, it reads a value in the same way as the binding does.
 */
@Target({ ElementType.TYPE, ElementType.METHOD })
@Retention(RetentionPolicy.RUNTIME)
@Conditional(OnLockSwitchesCondition.class)
public @interface ConditionalOnLockSwitches {

	String[] onByDefault() default {};

	String[] offByDefault() default {};

	/** Lists, which count as true if they have elements. */
	String[] lists() default {};

}
