package io.distributedlock.spring.audit;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.lint.KeyNotes;
import io.distributedlock.spring.lint.KeyNotes.Subject;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.text.KeyForm;
import io.distributedlock.text.Printable;

/**
 * Finds invalid annotations, and names and keys that probably do not lock what their
 * author intended.
 */
public final class KeyChecks implements StartupCheck {

	private final Map<LockOperation, Result> results = Collections.synchronizedMap(new IdentityHashMap<>());

	@Override
	public Stream<Finding> check(Application application) {
		return Stream.concat(
				application.classes().stream().flatMap((locked) -> locked.errors().stream()).map(Finding::of),
				application.operations().flatMap((operation) -> inspect(operation).findings().stream()));
	}

	private Result inspect(LockOperation operation) {
		Result result = this.results.get(operation);
		if (result == null) {
			try {
				KeyNotes notes = KeyNotes.of(operation);
				result = new Result(notes,
						notes.warnings()
							.stream()
							.map((each) -> Finding.warning(operation.location(), each.problem(), each.action()))
							.toList());
			}
			catch (AnnotationProblem ex) {
				result = new Result(new KeyNotes(List.of(), List.of(), List.of()),
						List.of(Finding.error(operation.location(), ex.problem(), ex.action())));
			}
			this.results.put(operation, result);
		}
		return result;
	}

	/**
	 * Finds the conflicts between the keys of single annotations.
	 */
	public List<Finding> compare(List<LockOperation> all) {
		List<Finding> findings = new ArrayList<>();
		Map<Subject, List<LockOperation>> bySubject = new LinkedHashMap<>();
		Map<Usage, Map<KeyForm, List<LockOperation>>> byUsage = new LinkedHashMap<>();
		for (LockOperation operation : all) {
			KeyNotes notes = inspect(operation).notes();
			// Duplicate checks of different methods must not reject each other's calls.
			for (Subject subject : operation.keeps() ? List.<Subject>of() : notes.subjects()) {
				bySubject.computeIfAbsent(subject, (key) -> new ArrayList<>()).add(operation);
			}
			for (KeyForm form : notes.forms()) {
				byUsage
					.computeIfAbsent(new Usage(operation.name(), form.values()),
							(key) -> new TreeMap<>(Comparator.comparing(KeyForm::kind)))
					.computeIfAbsent(form, (key) -> new ArrayList<>())
					.add(operation);
			}
		}
		bySubject.forEach((subject, operations) -> {
			if (operations.stream().map(LockOperation::name).distinct().count() > 1) {
				findings.add(separateLocks(subject, operations));
			}
		});
		byUsage.forEach((usage, forms) -> {
			if (forms.size() > 1) {
				findings.add(differentForms(usage.name(), forms));
			}
		});
		return findings;
	}

	private static Finding separateLocks(Subject subject, List<LockOperation> operations) {
		return error(operations.stream(),
				"these methods have " + subject.description() + ", but do not exclude each other, because a lock"
						+ " without a name is named after its method.",
				"Set name = \"" + subject.name()
						+ "\" on each of them, or set distributed-lock.default-name=app to give"
						+ " all locks that have a key and no name a common name. To keep the current, separate locks,"
						+ " give each method its own name: "
						+ join(operations.stream().map((operation) -> "name = \"" + operation.name() + "\"")) + "."
						+ " If the methods inherit one annotation, repeat it on an override in each class.");
	}

	private static Finding differentForms(String name, Map<KeyForm, List<LockOperation>> forms) {
		List<LockOperation> operations = forms.values().stream().flatMap(List::stream).toList();
		return error(operations.stream(),
				"the keys of the lock '" + Printable.of(name) + "' are "
						+ forms.keySet().stream().map(KeyForm::toString).collect(Collectors.joining(" and "))
						+ ", so equal values do not exclude each other.",
				"Write the values as one list in every method: key = \"{#a, #b}\" for parts, key = \"{#item.a, #item.b}\""
						+ " for a record, and lockAll = \"#items.![{a, b}]\" for several records. If the keys protect"
						+ " different data, use different names. To keep the current locks, write name = \"${:" + name
						+ "}\" on "
						+ join(operations.stream()
							.filter((operation) -> operation.key().size() < 2)
							.map(LockOperation::location))
						+ ".");
	}

	private static Finding error(Stream<LockOperation> operations, String problem, String action) {
		return Finding.error(join(operations.map(LockOperation::location)), problem, action);
	}

	private static String join(Stream<String> texts) {
		return texts.distinct().sorted().collect(Collectors.joining(", "));
	}

	private record Usage(String name, int values) {
	}

	private record Result(KeyNotes notes, List<Finding> findings) {
	}

}
