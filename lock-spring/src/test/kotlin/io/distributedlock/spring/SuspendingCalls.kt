package io.distributedlock.spring

import java.util.concurrent.CompletableFuture
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.future.await
import kotlinx.coroutines.future.future
import kotlinx.coroutines.launch
import kotlinx.coroutines.reactor.mono
import reactor.core.publisher.Mono

/**
 * The locked suspend function of [NestedCallMatrixTests].
 */
open class SuspendingCalls {

	/** The body of one call. */
	interface Body {

		fun enter()

		fun leave()

		fun parallel(): Boolean

		/** Each step is started in the coroutine that awaits it. */
		fun steps(): List<Step>

	}

	fun interface Step {

		fun start(): CompletableFuture<*>

	}

	/** A step that calls the suspend function directly if its caller is a coroutine. */
	class SuspendingStep(val target: SuspendingCalls, val key: String, val body: Body) : Step {

		suspend fun call() = target.locked(key, body)

		fun asMono(): Mono<*> = mono(Dispatchers.Unconfined) { call() }

		override fun start(): CompletableFuture<*> = CoroutineScope(Dispatchers.Unconfined).future { call() }

	}

	@DistributedLock(
		name = "call", key = ["#key"], waitTime = "\${wait}", permits = "\${permits}", keepFor = "\${keepFor}",
		onFailure = OnFailure.SKIP
	)
	open suspend fun locked(key: String, body: Body): Unit? {
		body.enter()
		try {
			if (body.parallel()) {
				coroutineScope { body.steps().forEach { launch(Dispatchers.IO) { run(it) } } }
			}
			else {
				coroutineScope { launch(Dispatchers.IO) { body.steps().forEach { run(it) } } }
			}
		}
		finally {
			body.leave()
		}
		return null
	}

	private suspend fun run(step: Step) {
		if (step is SuspendingStep) step.call() else step.start().await()
	}

}
