package io.distributedlock.spring.audit;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

import io.distributedlock.spring.job.MethodLock;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.UserMessage;
import io.distributedlock.text.Printable;

/**
 * Finds the valid attributes of an annotation that have no effect.
 */
final class IneffectiveAttributes {

	private IneffectiveAttributes() {
	}

	// A warning, because the text may exist in the locales of all users.
	static Stream<Finding> checkMessages(AuditedBean bean) {
		return bean.operations()
			.flatMap((lock) -> Optional.ofNullable(lock.message())
				.map(UserMessage::missingCode)
				.map((code) -> Finding.warning(lock.location(),
						"the MessageSource has no text for the code '" + Printable.of(code)
								+ "' in the default locale.",
						"Add that code to messages.properties."))
				.stream());
	}

	// Another annotation of the method can always shorten a wait time.
	static Stream<Finding> checkWaitTimes(AuditedBean bean) {
		return bean.locks()
			.stream()
			.filter(MethodLock::explicitWaitTime)
			.flatMap((lock) -> check(lock.operation(), bean.locks()).stream());
	}

	private static Optional<Finding> check(LockOperation lock, List<MethodLock> all) {
		return all.stream()
			.filter((other) -> other.operation().settings().waitTime() != null)
			.filter((other) -> shortens(other.operation(), lock))
			.min(Comparator.comparing((other) -> waitTime(other.operation())))
			.map((shortest) -> warning(lock, shortest));
	}

	private static boolean shortens(LockOperation other, LockOperation lock) {
		return other.method().equals(lock.method()) && !other.checksDuplicates()
				&& (other.condition() == null || other.condition().toString().equals(String.valueOf(lock.condition())))
				&& waitTime(other).compareTo(waitTime(lock)) < 0;
	}

	private static Finding warning(LockOperation lock, MethodLock shortest) {
		return Finding.warning(lock.location(),
				"the wait time of " + JobChecks.format(waitTime(lock)) + " for the lock '" + Printable.of(lock.name())
						+ "' has no effect. A call uses the shortest wait time of its locks, and the lock '"
						+ Printable.of(shortest.operation().name()) + "' has "
						+ (shortest.explicitWaitTime() ? "a wait time" : "the default") + " of "
						+ JobChecks.format(waitTime(shortest.operation())) + ".",
				"Set the same waitTime on the annotations of both locks, and in any"
						+ " distributed-lock.locks.<name>.wait-time that overrides them.");
	}

	private static Duration waitTime(LockOperation lock) {
		return Objects.requireNonNull(lock.settings().waitTime());
	}

}
