package io.distributedlock.spring

import io.distributedlock.LockContext
import io.distributedlock.LockRequest
import java.time.Duration
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.async
import kotlinx.coroutines.awaitAll
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.toList
import kotlinx.coroutines.future.await
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import kotlinx.coroutines.yield
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.AfterEach
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.ValueSource
import reactor.core.publisher.Hooks

/**
 * Tests for the owners of the coroutines inside a locked suspend function or flow.
 */
@Tag("gate")
internal class CoroutineOwnerTests : LockedProxies() {

	private val orders: Orders = proxy(Orders())

	private val stock = LockRequest.of("stock").withWaitTime(Duration.ZERO)

	@AfterEach
	fun disablePropagation() = Hooks.disableAutomaticContextPropagation()

	@ParameterizedTest
	@ValueSource(booleans = [false, true])
	fun coroutineReentersALockThatItHasAcquiredInCode(automaticPropagation: Boolean): Unit = runBlocking {
		if (automaticPropagation) {
			Hooks.enableAutomaticContextPropagation()
		}
		val seen = orders.order {
			val lock = engine.asLock(stock)
			lock.lock()
			try {
				yield()
				withContext(Dispatchers.IO) { orders.stock() }
			}
			finally {
				lock.unlock()
			}
		}
		assertThat(seen).containsExactly("order", "stock", "stock")
	}

	@Test
	fun leasesOfAcquireAsyncExcludeCoroutinesThatShareAThread(): Unit = runBlocking {
		var sold = 0
		List(20) {
			async {
				engine.acquireAsync(stock.withWaitTime(Duration.ofSeconds(30))).await().use {
					val before = sold
					yield()
					sold = before + 1
				}
			}
		}.awaitAll()
		assertThat(sold).isEqualTo(20)
	}

	@Test
	fun childCoroutinesOfAFlowHaveSeparateOwners(): Unit = runBlocking {
		val owners = orders.stream {
			coroutineScope {
				listOf(async { LockContext.owner() }, async(currentCoroutineContext()) { LockContext.owner() })
					.awaitAll() + LockContext.owner()
			}
		}
		assertThat(owners.toList().single()).hasSize(3).doesNotHaveDuplicates()
	}

	open class Orders {

		@DistributedLock(name = "order")
		open suspend fun order(work: suspend () -> List<String>): List<String> = work()

		@DistributedLock(name = "order")
		open fun stream(work: suspend () -> List<Any>): Flow<List<Any>> = flow { emit(work()) }

		@DistributedLock(name = "stock", waitTime = "0s")
		open suspend fun stock(): List<String> = LockContext.leases().map { it.key().name() }

	}

}
