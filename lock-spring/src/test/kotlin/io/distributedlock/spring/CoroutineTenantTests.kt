package io.distributedlock.spring

import io.distributedlock.LockContext
import io.distributedlock.LockKey
import io.distributedlock.LockRequest
import io.distributedlock.LockSettings
import io.distributedlock.engine.LockEngine
import io.distributedlock.spring.aop.AspectSettings
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor
import io.distributedlock.spring.tenant.ReactiveLockTenantResolver
import io.distributedlock.spring.transaction.OnActiveTransaction
import io.distributedlock.test.InMemoryLockServer
import java.util.concurrent.Executor
import java.util.concurrent.atomic.AtomicInteger
import kotlin.coroutines.CoroutineContext
import kotlin.coroutines.EmptyCoroutineContext
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.asContextElement
import kotlinx.coroutines.asCoroutineDispatcher
import kotlinx.coroutines.async
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.single
import kotlinx.coroutines.reactor.asCoroutineContext
import kotlinx.coroutines.runBlocking
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatIllegalStateException
import org.junit.jupiter.api.AfterEach
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.springframework.aop.framework.ProxyFactory
import reactor.core.publisher.Mono
import reactor.util.context.Context

/**
 * Tests for the tenant of suspend functions and flows.
 */
@Tag("gate")
internal class CoroutineTenantTests {

	private val tenant = ThreadLocal<String?>()

	private val resolver = object : ReactiveLockTenantResolver {

		override fun currentTenant(): String? = tenant.get()

		override fun subscriberTenant(): Mono<String> =
			Mono.deferContextual { Mono.justOrEmpty(it.getOrEmpty<String>("tenant")) }

	}

	private val engine =
		LockEngine.builder().store(InMemoryLockServer.create().connect("a")).tenantResolver(resolver).build()

	private val orders = ProxyFactory(Orders()).let {
		val settings = AspectSettings(true, LockSettings.DEFAULTS, { LockSettings.NONE }, OnActiveTransaction.DEFER, true, null)
		it.isProxyTargetClass = true
		it.addAdvisor(DefaultDistributedLockAdvisor({ engine }, { settings }, { text -> text }, { false }, { emptyList() }))
		it.proxy as Orders
	}

	@AfterEach
	fun close() = engine.close()

	@Test
	fun tenantComesFromTheReactorContext() = assertThatTenantIsAcme(Context.of("tenant", "acme").asCoroutineContext())

	@Test
	fun tenantComesFromAThreadContextElement() = assertThatTenantIsAcme(tenant.asContextElement("acme"))

	private fun assertThatTenantIsAcme(context: CoroutineContext): Unit = runBlocking(context) {
		assertThat(orders.pay { orders.pay { LockContext.current(LockKey.of("order")).get().key().tenant() } })
			.isEqualTo("acme")
		assertThat(orders.stream().single()).isEqualTo("order:@tenant=acme")
	}

	@Test
	fun functionOnTheThreadOfItsCallerNeedsNoContextElement() {
		assertThat(withPlainTenant(EmptyCoroutineContext) { orders.pay { tenant.get() } }).isEqualTo("acme")
	}

	@Test
	fun codeThatWouldLoseTheTenantDoesNotRun() {
		val runs = AtomicInteger()
		val work = { runs.incrementAndGet().toString() }
		val calls = listOf<suspend () -> String?>({ orders.sell(work) }, { orders.list(work).single() })
		val moving = Executor { Thread(it).start() }.asCoroutineDispatcher()
		fun assertRejected() = listOf(Dispatchers.Unconfined, moving).forEach { dispatcher ->
			calls.forEach { call ->
				assertThatIllegalStateException().isThrownBy { withPlainTenant(dispatcher, call) }
					.withMessageContainingAll("was not run", "the tenant 'acme'", "asContextElement()")
			}
		}
		assertRejected()
		whileHeld { assertRejected() }
		assertThat(runs).hasValue(0)
	}

	@Test
	fun contextElementPassesTheTenantToFunctionsFlowsAndFallbacks() {
		val work = { tenant.get().toString() }
		fun results() = listOf(Dispatchers.Unconfined, Dispatchers.Default).flatMap { dispatcher ->
			runBlocking(dispatcher + tenant.asContextElement("acme")) {
				listOf(orders.sell(work), orders.list(work).single())
			}
		}
		assertThat(results()).containsExactly("acme", "acme acme", "acme", "acme acme")
		whileHeld { assertThat(results()).containsExactly("busy acme", "busy acme", "busy acme", "busy acme") }
	}

	private fun whileHeld(test: () -> Unit) =
		engine.acquireAsync(LockRequest.of("stock").forTenant("acme")).join().use { test() }

	private fun withPlainTenant(context: CoroutineContext, call: suspend () -> String?): String? = try {
		tenant.set("acme")
		runBlocking { async(context, CoroutineStart.UNDISPATCHED) { call() }.await() }
	} finally {
		tenant.remove()
	}

	open class Orders {

		@DistributedLock(name = "stock", waitTime = "0s", fallback = "busy")
		open suspend fun sell(work: () -> String): String = work()

		open suspend fun busy(work: () -> String): String = "busy " + work()

		@DistributedLock(name = "stock", waitTime = "0s", fallback = "busyList")
		open fun list(work: () -> String): Flow<String> {
			val first = work()
			return flow { emit(first + " " + work()) }
		}

		open fun busyList(work: () -> String): Flow<String> = flow { emit("busy " + work()) }

		@DistributedLock(name = "order")
		open suspend fun pay(work: suspend () -> String?): String? = work()

		@DistributedLock(name = "order")
		open fun stream(): Flow<String> = flow { emit(LockContext.current("order").get().key().toDisplayString()) }

	}

}
