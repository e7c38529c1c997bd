package io.distributedlock.application.conflicts;

/**
 * The result of a constructor expression.
 *
 * @param content the selected value
 */
public record Summary(Object content) {

}
