package io.distributedlock.sample.proof;

/**
 * Something that was counted or measured.
 *
 * @param label what it is
 * @param value how much
 * @param wrong whether it should have been something else
 */
record Figure(String label, long value, boolean wrong) {

	static Figure of(String label, long value) {
		return new Figure(label, value, false);
	}

	static Figure expecting(long expected, String label, long value) {
		return new Figure(label, value, value != expected);
	}

}
