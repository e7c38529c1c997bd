package io.distributedlock.text;

import org.jspecify.annotations.Nullable;

/**
 * A part of a key that has been converted to its text.
 *
 * @param text the text
 * @param form the form of the value, or null unless it is a list or record of several
 * values
 */
public record KeyPart(String text, @Nullable KeyForm form) {
}
