package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

import io.distributedlock.spi.internal.StorePausedException;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.ServerReport;
import io.distributedlock.store.redis.primary.View;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisErrors;
import org.jspecify.annotations.Nullable;

/**
 * Processes what a script says about its server ({@code part-guard.lua}). A script that
 * rejects the view of a call has executed none of its operations, so they are sent again.
 * Their deadlines limit the repetitions.
 *
 * @param primaries what the store knows of its servers
 * @param address names the server
 * @param sender sends operations in a new call
 */
record ServerCheck(Primaries primaries, String address, Consumer<List<Operation<?>>> sender) {

	/** How long an acquisition waits for the trial of {@code WAIT}, in milliseconds. */
	private static final long TRIAL_WAIT = 250;

	/**
	 * Returns whether the reply contains the answers to the operations. Otherwise, they
	 * have failed or are sent again.
	 */
	boolean accepts(Call call, @Nullable View view, List<byte[]> reply, long now) {
		if (view == null && call.script() != LockScript.RECOVER) {
			return true;
		}
		Answer answer = Answer.aboutServer(reply);
		if (answer == null) {
			if (view != null) {
				this.primaries.confirmed(call.bucket(), view, call.sentAt(), now);
			}
			return true;
		}
		if (answer.kind() == '!') {
			return reported(call, ServerReport.of(answer), now);
		}
		if (view != null && answer.kind() == '#') {
			this.primaries.distrusted(view, answer.number(0), call.sentAt(), now);
		}
		else {
			this.primaries.unidentifiable(answer.rest());
		}
		if (view != null) {
			this.sender.accept(List.copyOf(call.operations()));
		}
		else {
			call.operations().forEach((operation) -> operation.fail(RedisErrors.reported(answer.rest(), this.address)));
		}
		return false;
	}

	private boolean reported(Call call, ServerReport report, long now) {
		CompletableFuture<?> trial = this.primaries.reported(call.bucket(), report, call.sentAt(), now);
		call.operations().get(0).serverTime(report.time(), call.sentAt(), now);
		if (call.script() == LockScript.RECOVER) {
			return true;
		}
		Duration pause = report.pause();
		StorePausedException paused = pause.isZero() ? null : RedisErrors.paused(pause, this.address);
		List<Operation<?>> again = new ArrayList<>();
		for (Operation<?> operation : call.operations()) {
			if (paused != null && operation.createsHolder()) {
				operation.paused(paused);
			}
			else {
				again.add(operation);
			}
		}
		trial.thenApply((any) -> true)
			.completeOnTimeout(false, TRIAL_WAIT, TimeUnit.MILLISECONDS)
			.thenRun(() -> this.sender.accept(again));
		return false;
	}

}
