package io.distributedlock.store.redis.dispatch;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.View;
import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;

/**
 * A call with the parameters of its latest transmission. The thread that transmits the
 * call writes them before it passes the call on.
 */
class PreparedCall extends Call {

	private List<byte[]> keys = List.of();

	private List<byte[]> arguments = List.of();

	private @Nullable View view;

	private @Nullable ScriptText text;

	private volatile boolean missedScript;

	private volatile boolean withSource;

	PreparedCall(List<? extends Operation<?>> operations, Runnable whenEnded) {
		super(operations, System.nanoTime(), whenEnded);
	}

	/**
	 * Creates the parameters, which depend on what is known of the server now.
	 * @param mustVerify whether a recent verification of the server is not sufficient
	 */
	ScriptText prepare(Primaries primaries, boolean mustVerify) {
		List<? extends Operation<?>> operations = operations();
		this.keys = new ArrayList<>(2 + operations.size());
		this.arguments = new ArrayList<>(4 + operations.size());
		operations.get(0).header(operations, this.keys, this.arguments);
		for (int i = 0; i < operations.size(); i++) {
			operations.get(i).body(this.keys, this.arguments);
		}
		// A server that lacks the script may be a new one.
		this.view = createsHolder() ? primaries.arguments().view(bucket(), sentAt(), mustVerify || this.missedScript)
				: null;
		this.text = primaries.arguments().complete(script(), bucket(), this.view, this.keys, this.arguments);
		return this.text;
	}

	/**
	 * Decides whether the next transmission includes the source. A call relies on the
	 * upload of another call only once, because that may have gone to another server.
	 */
	void scriptIsMissing(ScriptUploads uploads, long now) {
		this.withSource = this.missedScript
				|| uploads.claim(Objects.requireNonNull(this.text), bucket(), sentAt(), now);
		this.missedScript = true;
	}

	List<byte[]> keys() {
		return this.keys;
	}

	List<byte[]> arguments() {
		return this.arguments;
	}

	@Nullable View view() {
		return this.view;
	}

	boolean withSource() {
		return this.withSource;
	}

}
