package io.distributedlock.spring.audit;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.text.Printable;

/**
 * Finds names and keys that are valid, but probably do not lock what their author
 * intended.
 */
public final class KeyChecks {

	private KeyChecks() {
	}

	/**
	 * Checks the locks of an application, each and together.
	 */
	public static List<Finding> check(List<MethodLock> locks) {
		List<Finding> findings = new ArrayList<>();
		Map<String, List<LockOperation>> byPrefix = new TreeMap<>();
		for (MethodLock lock : locks) {
			LockOperation operation = lock.operation();
			operation.notes()
				.warnings()
				.forEach((warning) -> findings
					.add(Finding.warning(operation.location(), warning.problem(), warning.action())));
			String prefix = operation.notes().namelessPrefix();
			if (prefix.codePoints().anyMatch(Character::isLetterOrDigit)) {
				byPrefix.computeIfAbsent(prefix, (key) -> new ArrayList<>()).add(operation);
			}
		}
		byPrefix.forEach((prefix, operations) -> {
			if (operations.stream().map(LockOperation::name).distinct().count() > 1) {
				findings.add(separateLocks(prefix, operations));
			}
		});
		return findings;
	}

	private static Finding separateLocks(String prefix, List<LockOperation> operations) {
		String name = prefix.replaceAll("[^\\p{L}\\p{N}]+", "-").replaceAll("^-|-$", "");
		return Finding.warning(
				operations.stream().map(LockOperation::location).distinct().sorted().collect(Collectors.joining(", ")),
				"the keys of these methods all start with '" + Printable.of(prefix) + "', but the methods do not"
						+ " exclude each other, because a lock without a name is named after its method.",
				"Set name = \"" + name.substring(0, Math.min(name.length(), 64)) + "\" on each of them, or set"
						+ " distributed-lock.default-name=app to give all locks that have a key and no name a common"
						+ " name. If the locks are meant to be separate, give them different names.");
	}

}
