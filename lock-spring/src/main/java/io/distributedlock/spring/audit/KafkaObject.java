package io.distributedlock.spring.audit;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Objects;
import java.util.stream.Stream;

import io.distributedlock.spring.transaction.PrivateField;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * An object of Spring Kafka, which is not a dependency. Types are named relative to its
 * package. A missing member causes an exception, so that a check cannot silently stop
 * working.
 *
 * @param value the object
 */
record KafkaObject(@Nullable Object value) {

	private static final String PACKAGE = "org.springframework.kafka.";

	static Class<?> type(String name) {
		return ClassUtils.resolveClassName(PACKAGE + name, KafkaObject.class.getClassLoader());
	}

	boolean is(String type) {
		return type(type).isInstance(this.value);
	}

	boolean isExactly(String type) {
		return valueClass() == type(type);
	}

	Class<?> valueClass() {
		return Objects.requireNonNull(this.value).getClass();
	}

	boolean has(String getter) {
		return ReflectionUtils.findMethod(valueClass(), getter) != null;
	}

	KafkaObject get(String getter) {
		Method method = ReflectionUtils.findMethod(valueClass(), getter);
		Assert.state(method != null, () -> "Distributed locks cannot check the Kafka listeners, because "
				+ valueClass().getName() + " has no method " + getter + ". Upgrade the lock library.");
		ReflectionUtils.makeAccessible(method);
		return new KafkaObject(ReflectionUtils.invokeMethod(method, this.value));
	}

	KafkaObject field(String type, String name) {
		return new KafkaObject(new PrivateField(PACKAGE + type, name).read(Objects.requireNonNull(this.value)));
	}

	Stream<KafkaObject> elements() {
		return ((Collection<?>) Objects.requireNonNull(this.value)).stream().map(KafkaObject::new);
	}

}
