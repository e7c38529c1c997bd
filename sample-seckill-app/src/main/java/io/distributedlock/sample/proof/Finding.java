package io.distributedlock.sample.proof;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * What a proof has found.
 *
 * @param holds whether all is as the business wants it
 * @param headline the gist, in a few words
 * @param figures in the order in which they are shown
 */
record Finding(boolean holds, String headline, List<Figure> figures) {

	static Finding of(String headline, Figure... figures) {
		return new Finding(Stream.of(figures).noneMatch(Figure::wrong), headline, List.of(figures));
	}

	static String text(String format, Object... values) {
		return String.format(Locale.ENGLISH, format, values);
	}

}
