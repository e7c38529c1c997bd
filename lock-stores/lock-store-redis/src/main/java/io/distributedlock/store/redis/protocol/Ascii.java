package io.distributedlock.store.redis.protocol;

import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;

import io.distributedlock.spi.AttemptId;

/**
 * Turns the ASCII texts of the protocol into bytes and back.
 */
public final class Ascii {

	/** {@code 1}. */
	public static final byte[] ONE = bytes("1");

	/** The one-digit numbers, which occur in every command. */
	private static final byte[][] SMALL = IntStream.range(0, 10)
		.mapToObj((number) -> bytes(Integer.toString(number)))
		.toArray(byte[][]::new);

	private static final String BASE64_URL = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

	private Ascii() {
	}

	public static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.ISO_8859_1);
	}

	public static byte[] bytes(long number) {
		return (number >= 0 && number < SMALL.length) ? SMALL[(int) number] : bytes(Long.toString(number));
	}

	public static String text(byte[] bytes) {
		return new String(bytes, StandardCharsets.ISO_8859_1);
	}

	static String text(byte[] bytes, int from, int to) {
		return new String(bytes, from, to - from, StandardCharsets.ISO_8859_1);
	}

	/**
	 * Reads a whole number.
	 * @throws NumberFormatException if it is none, or has more than 18 digits
	 */
	static long number(byte[] bytes, int from, int to) {
		boolean negative = from < to && bytes[from] == '-';
		int start = negative ? from + 1 : from;
		if (start >= to || to - start > 18) {
			throw new NumberFormatException("'" + text(bytes, from, to) + "' is not a number");
		}
		long number = 0;
		for (int i = start; i < to; i++) {
			int digit = bytes[i] - '0';
			if (digit < 0 || digit > 9) {
				throw new NumberFormatException("'" + text(bytes, from, to) + "' is not a number");
			}
			number = 10 * number + digit;
		}
		return negative ? -number : number;
	}

	/**
	 * Returns the number of decimal digits of a number that is not negative.
	 */
	public static int digits(long number) {
		int digits = 1;
		for (long rest = number; rest >= 10; rest /= 10) {
			digits++;
		}
		return digits;
	}

	/**
	 * Writes a number that is not negative.
	 * @return the index after it
	 */
	public static int put(byte[] to, int at, long number) {
		int digits = digits(number);
		pad(to, at, number, digits);
		return at + digits;
	}

	/**
	 * Writes ASCII text.
	 * @return the index after it
	 */
	public static int put(byte[] to, int at, String text) {
		for (int i = 0; i < text.length(); i++) {
			to[at + i] = (byte) text.charAt(i);
		}
		return at + text.length();
	}

	/**
	 * Writes {@link AttemptId#toString()} without creating the string.
	 * @return the index after it
	 */
	public static int put(byte[] to, int at, AttemptId attempt) {
		long high = attempt.high();
		long low = attempt.low();
		for (int i = 0; i < AttemptId.TEXT_LENGTH; i++) {
			to[at + i] = (byte) BASE64_URL.charAt((int) (high >>> 58));
			high = (high << 6) | (low >>> 58);
			low <<= 6;
		}
		return at + AttemptId.TEXT_LENGTH;
	}

	/**
	 * Writes a number with leading zeros.
	 */
	public static void pad(byte[] to, int at, long number, int digits) {
		long rest = number;
		for (int i = at + digits - 1; i >= at; i--) {
			to[i] = (byte) ('0' + rest % 10);
			rest /= 10;
		}
	}

}
