package io.distributedlock.engine;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Makes {@link TestClock#current()} return a clock that stops while the JVM is paused. A
 * short lease then cannot expire merely because no thread was able to renew it.
 * <p>
 * With any custom clock, a blocked caller checks the time every 10 ms, which would hide a
 * lost wake-up. Use this annotation only on tests in which a short period must not
 * elapse.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(TestClock.Selection.class)
public @interface ExcludePauses {

}
