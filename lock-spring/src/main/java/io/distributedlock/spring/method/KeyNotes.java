package io.distributedlock.spring.method;

import java.util.List;

import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.text.KeyForm;

/**
 * What the startup audit needs to know about the name and key of one annotation.
 *
 * @param warnings the problems that do not fail startup
 * @param subjects what the key appears to protect if the lock is named after its method,
 * otherwise empty
 * @param forms the forms that the keys are known to have
 */
public record KeyNotes(List<AnnotationProblem> warnings, List<Subject> subjects, List<KeyForm> forms) {

	/**
	 * The data that a lock without a name appears to protect. The authors of locks with
	 * equal subjects expect them to exclude each other.
	 *
	 * @param description what the keys have in common, after "these methods have"
	 * @param name a suitable name for the locks
	 */
	public record Subject(String description, String name) {
	}

}
