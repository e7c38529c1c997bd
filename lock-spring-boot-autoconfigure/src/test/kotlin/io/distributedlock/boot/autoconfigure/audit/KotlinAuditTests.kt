package io.distributedlock.boot.autoconfigure.audit

import io.distributedlock.spring.DistributedLock
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.yield
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.extension.ExtendWith
import org.springframework.boot.test.system.CapturedOutput
import org.springframework.boot.test.system.OutputCaptureExtension

/**
 * Tests for the audit, and for several annotations, with the bytecode of the Kotlin compiler.
 */
@ExtendWith(OutputCaptureExtension::class)
@Tag("gate")
class KotlinAuditTests {

	@Test
	fun callsThroughThisFailStartup() {
		AuditedApplications.runner().withBean(Bypassing::class.java).run {
			assertThat(AuditedApplications.errors(it)).contains(".defaultArgument(", ".afterSuspension(",
				".inCoroutine(", ".lambda(", ".reference(", ".sequence(")
		}
	}

	@Test
	fun generatedMethodsAreNotReportedAndSuspendFunctionHoldsAllItsLocks(output: CapturedOutput) {
		AuditedApplications.runner().withBean(Correct::class.java).run {
			assertThat(runBlocking { it.getBean(Correct::class.java).both("tea") }).containsExactly("log", "stock:tea")
		}
		assertThat(AuditedApplications.warnings(output)).isEmpty()
	}

	interface Counting {

		@DistributedLock(name = "count")
		fun count(step: Int = 1): Int = step

	}

	open class Shop : Counting {

		@DistributedLock(name = "stock", key = ["#product"])
		open fun sell(product: String, amount: Int = 1) {
		}

		@DistributedLock(name = "stock", key = ["#product"])
		open fun restock(product: String) {
		}

		@DistributedLock(name = "stock", key = ["#product"])
		open suspend fun order(product: String, amount: Int = 1) {
			yield()
			yield()
		}

	}

	open class Bypassing : Shop() {

		open fun defaultArgument() = sell("tea")

		open suspend fun afterSuspension() {
			yield()
			order("tea")
			yield()
		}

		open suspend fun inCoroutine() {
			coroutineScope { launch { order("tea", 2) } }
		}

		open fun lambda(): () -> Unit = { sell("tea", 2) }

		open fun reference(): (String) -> Unit = this::restock

		@DistributedLock(name = "sequence")
		open fun sequence(): Sequence<String> = emptySequence()

	}

	open class Correct : Shop() {

		@DistributedLock(name = "stock", key = ["#id"])
		@DistributedLock(name = "log")
		open suspend fun both(id: String): List<String> {
			yield()
			order(id)
			sell(id)
			coroutineScope { launch { order(id, 2) } }
			order(id, 3)
			return AuditedApplications.heldLocks()
		}

		open suspend fun otherInstance(other: Shop) {
			yield()
			other.order("tea")
			other.sell("tea")
		}

	}

}
