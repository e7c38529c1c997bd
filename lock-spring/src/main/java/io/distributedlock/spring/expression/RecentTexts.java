package io.distributedlock.spring.expression;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * Remembers where the pieces of a concatenation ended in its latest texts. It stores only
 * digests, so its size does not depend on the values. The monitor guards the map.
 */
final class RecentTexts {

	static final int CAPACITY = 10_000;

	private final SequencedMap<ByteBuffer, Integer> splits = new LinkedHashMap<>();

	/**
	 * Adds a text, and returns whether other pieces have produced it before.
	 */
	boolean collides(List<String> pieces, String separator) {
		return collides(digest(String.join(separator, pieces)),
				pieces.stream().map(String::length).toList().hashCode());
	}

	private synchronized boolean collides(ByteBuffer text, int split) {
		Integer earlier = this.splits.putIfAbsent(text, split);
		if (this.splits.size() > CAPACITY) {
			this.splits.pollFirstEntry();
		}
		return earlier != null && earlier != split;
	}

	private static ByteBuffer digest(String text) {
		try {
			return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)));
		}
		catch (NoSuchAlgorithmException ex) {
			throw new IllegalStateException("Every Java platform supports SHA-256", ex);
		}
	}

}
