package io.distributedlock.spring.method;

import java.util.List;

import io.distributedlock.spring.expression.AnnotationProblem;

/**
 * What the startup audit needs to know about the name and key of one annotation.
 *
 * @param warnings the problems that do not fail startup
 * @param namelessPrefix the literal text that the key starts with if the lock is named
 * after its method, otherwise empty
 */
public record KeyNotes(List<AnnotationProblem> warnings, String namelessPrefix) {
}
