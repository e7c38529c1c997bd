package io.distributedlock.compatibility;

/**
 * That a caller held a lock, for certain. Times are those of the machine's monotonic
 * clock, which its processes share.
 *
 * @param instance who held it
 * @param kind how
 * @param key which lock
 * @param token its fencing token
 * @param since when the caller had it
 * @param until when the caller began to give it back
 */
record Hold(String instance, Kind kind, String key, long token, long since, long until) {

	String line() {
		return String.join(" ", this.instance, this.kind.name(), this.key, Long.toString(this.token),
				Long.toString(this.since), Long.toString(this.until));
	}

	static Hold parse(String line) {
		String[] words = line.split(" ");
		return new Hold(words[0], Kind.valueOf(words[1]), words[2], Long.parseLong(words[3]), Long.parseLong(words[4]),
				Long.parseLong(words[5]));
	}

}
