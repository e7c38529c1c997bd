package io.distributedlock.benchmarks.worker;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A file that all JVMs of a contender map. It detects two threads in one critical section
 * without relying on any lock or server.
 * <p>
 * Keys share a fixed number of slots, and a slot contains the key whose critical section
 * was entered last. Keys that share a slot can therefore hide a violation, but can never
 * cause a false one.
 */
final class SharedMemory {

	static final int SLOTS = 1024;

	private static final VarHandle LONG = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());

	private static final int CACHE_LINE = 64;

	/** The second word of a slot, which only fleets use. */
	private static final int HOLDERS_OFFSET = Long.BYTES;

	private final ByteBuffer memory;

	SharedMemory(Path file) throws IOException {
		try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.READ,
				StandardOpenOption.WRITE)) {
			this.memory = channel.map(FileChannel.MapMode.READ_WRITE, 0,
					(long) (SLOTS + Signal.values().length) * CACHE_LINE);
		}
	}

	/**
	 * Marks the critical section of a positive key as entered.
	 * @return {@code false} if another thread is in it
	 */
	boolean enter(long key) {
		return (long) LONG.getAndSet(this.memory, offset(key), key) != key;
	}

	void leave(long key) {
		LONG.compareAndSet(this.memory, offset(key), key, 0L);
	}

	/** Changes the number of holders of a fleet's key, and returns the new number. */
	long addHolders(int key, long change) {
		return (long) LONG.getAndAdd(this.memory, offset(key) + HOLDERS_OFFSET, change) + change;
	}

	long get(Signal signal) {
		return (long) LONG.getVolatile(this.memory, (SLOTS + signal.ordinal()) * CACHE_LINE);
	}

	void set(Signal signal, long value) {
		LONG.setVolatile(this.memory, (SLOTS + signal.ordinal()) * CACHE_LINE, value);
	}

	private static int offset(long key) {
		return (int) (key % SLOTS) * CACHE_LINE;
	}

	/**
	 * The values that the two JVMs of a {@link WakeUp} exchange.
	 */
	enum Signal {

		/** The handover for which the holder has acquired the lock. */
		HELD,

		/** The handover for which the waiter is about to request the lock. */
		REQUESTED,

		/** The handover after which the waiter has released the lock. */
		DONE,

		/** When the holder began to release the lock. */
		RELEASED_AT

	}

}
