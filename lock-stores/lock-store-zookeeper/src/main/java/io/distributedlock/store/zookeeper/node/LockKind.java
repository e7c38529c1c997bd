package io.distributedlock.store.zookeeper.node;

import io.distributedlock.spi.Share;

/**
 * How somebody has or wants a key.
 *
 * @param form alone or with others
 * @param limit of permits, how many there are; else zero
 */
public record LockKind(Form form, int limit) {

	/** The callers of a JVM that want to be alone, who have one place together. */
	public static final LockKind ALONE = new LockKind(Form.ALONE, 0);

	/** A caller that wants to be alone and has a place of its own. */
	public static final LockKind FAIR = new LockKind(Form.FAIR, 0);

	/** The readers of a JVM, who have one place together. */
	public static final LockKind READERS = new LockKind(Form.READERS, 0);

	public static LockKind of(Share share) {
		return switch (share) {
			case Share.Permits permits -> new LockKind(Form.PERMIT, permits.limit());
			case Share.Readers _ -> READERS;
		};
	}

	/** Tells whether each attempt has a place of its own. */
	boolean isSingle() {
		return this.form == Form.FAIR || this.form == Form.PERMIT;
	}

	boolean isShared() {
		return this.form == Form.READERS || this.form == Form.PERMIT;
	}

	String text() {
		return (this.form == Form.PERMIT) ? this.form + ":" + this.limit : this.form.toString();
	}

	static LockKind parse(String text) {
		int colon = text.indexOf(':');
		return (colon < 0) ? new LockKind(Form.valueOf(text), 0)
				: new LockKind(Form.valueOf(text.substring(0, colon)), Integer.parseInt(text.substring(colon + 1)));
	}

	/**
	 * Alone or with others.
	 */
	public enum Form {

		/** Alone; one place for all such callers of a JVM. */
		ALONE,

		/** Alone, in strict order. */
		FAIR,

		/** With all others that read; one place for all readers of a JVM. */
		READERS,

		/** With others that have a permit. */
		PERMIT

	}

}
