package io.distributedlock.boot.autoconfigure.audit;

import java.math.BigDecimal;
import java.net.URI;
import java.security.Principal;
import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests which keys fail the startup of an application, and which only cause a warning.
 */
class SharedKeyTests {

	private final ApplicationContextRunner runner = AuditedApplications.runner();

	private final ApplicationContextRunner strict = this.runner.withPropertyValues(AuditedApplications.STRICT);

	@ParameterizedTest
	@ValueSource(classes = { Wallet.class, OtherSpelling.class, WithLockAll.class, WholeClass.class })
	void namelessLocksWithTheSameKeyInOneClassFailStartup(Class<?> type) {
		this.runner.withBean(type)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("do not exclude each other", "name = \"" + type.getSimpleName()
						+ ".charge\", name = \"" + type.getSimpleName() + ".refund\"."));
	}

	@Test
	void namesOfTheMethodsKeepTheirSeparateLocks() {
		this.strict.withBean(Separate.class).run((context) -> {
			assertThat(context.getBean(Separate.class).charge(7)).containsExactly("Wallet.charge:7");
			assertThat(context.getBean(Separate.class).refund(7)).containsExactly("Wallet.refund:7");
		});
	}

	@Test
	void keysThatAreSeparateOrSharedOnPurposeStart() {
		this.strict.withBean(Deliberate.class)
			.run((context) -> assertThat(context.getBean(Deliberate.class).fetch(URI.create("urn:file:1")))
				.containsExactly(LockKey.of("page", "urn:file:1").id()));
	}

	@Test
	void configuredKeepForNeedsAKeyToo() {
		this.runner.withBean(Payments.class).run((context) -> assertThat(context).hasNotFailed());
		this.runner.withBean(Payments.class)
			.withPropertyValues("distributed-lock.locks.payment.keep-for=10m")
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("keepFor", "Write name = \"payment\", key = \"#paymentId\"."));
	}

	@ParameterizedTest
	@ValueSource(classes = { Amount.class, QuotedPlaceholder.class, QuotedName.class, QuotedInCondition.class,
			MissingProperty.class, OpenType.class })
	void eachWarningFailsStartupOnRequest(Class<?> type) {
		String quotes = "shop.lock=\"stock\"";
		this.runner.withPropertyValues(quotes).withBean(type).run((context) -> assertThat(context).hasNotFailed());
		this.strict.withPropertyValues(quotes)
			.withBean(type)
			.run((context) -> assertThat(context).getFailure().hasMessageContaining(type.getSimpleName() + ".run("));
	}

	@Test
	void warningAboutAnUncertainUserRejectsTheCallOnRequest() {
		this.strict.withBean(Forms.class)
			.run((context) -> assertThat(context.getBean(Forms.class).submit(() -> "ann")).hasSize(1));
		this.runner.withBean(Forms.class)
			.run((context) -> assertThat(context.getBean(Forms.class).submit(() -> "User(id=7)")).hasSize(1));
		this.strict.withBean(Forms.class)
			.run((context) -> assertThatIllegalArgumentException()
				.isThrownBy(() -> context.getBean(Forms.class).submit(() -> "User(id=7)"))
				.withMessageContainingAll("LockUserResolver", "fail-on-warning"));
	}

	static class Order {

		public long getUserId() {
			return 7;
		}

	}

	static class Wallet {

		@DistributedLock(key = "#userId")
		public void charge(long userId) {
		}

		@DistributedLock(key = "#userId")
		public void refund(long userId) {
		}

	}

	static class OtherSpelling {

		@DistributedLock(key = "#order.userId")
		public void charge(Order order) {
		}

		@DistributedLock(key = "#p1?.getUserId()")
		public void refund(String reason, Order order) {
		}

	}

	static class WithLockAll {

		@DistributedLock(key = "#userId")
		public void charge(long userId) {
		}

		@DistributedLock(lockAll = { "#userId", "#shopId" })
		public void refund(long userId, long shopId) {
		}

	}

	@DistributedLock(key = "#userId")
	static class WholeClass {

		public void charge(long userId) {
		}

		public void refund(long userId) {
		}

	}

	static class Separate {

		@DistributedLock(name = "Wallet.charge", key = "#userId")
		public List<String> charge(long userId) {
			return AuditedApplications.heldLocks();
		}

		@DistributedLock(name = "Wallet.refund", key = "#userId")
		public List<String> refund(long userId) {
			return AuditedApplications.heldLocks();
		}

	}

	static class Deliberate {

		@DistributedLock(key = "#id", keepFor = "5s")
		public void submit(String id) {
		}

		@DistributedLock(key = "#id", keepFor = "5s")
		public void cancel(String id) {
		}

		@DistributedLock(key = "#p0")
		public void export(long userId) {
		}

		@DistributedLock(key = "#p0")
		public void print(long orderId) {
		}

		@DistributedLock(key = "#root.methodName + #id")
		public void open(String id) {
		}

		@DistributedLock(key = "#root.methodName + #id")
		public void close(String id) {
		}

		@DistributedLock(key = "'user:' + #id + ':photo'")
		public void photo(String id) {
		}

		@DistributedLock(key = "'user:' + #id + ':cart'")
		public void cart(String id) {
		}

		@DistributedLock(name = "seed", keepFor = "10m")
		public void seed(ApplicationArguments arguments) {
		}

		@DistributedLock(name = "import", keepFor = "10m")
		public void run(String... arguments) {
		}

		@DistributedLock(name = "announce", keepFor = "10m")
		public void announce(ApplicationReadyEvent event) {
		}

		@DistributedLock(name = "page", key = "#location")
		public List<String> fetch(URI location) {
			return AuditedApplications.heldLocks();
		}

	}

	static class Payments {

		@DistributedLock(name = "payment")
		public void pay(String paymentId) {
		}

	}

	static class Amount {

		@DistributedLock(name = "n", key = "#amount")
		public void run(BigDecimal amount) {
		}

	}

	static class QuotedPlaceholder {

		@DistributedLock(name = "n", key = "'${app.prefix}:' + #id")
		public void run(long id) {
		}

	}

	static class QuotedName {

		@DistributedLock(name = "${shop.lock}")
		public void run() {
		}

	}

	static class QuotedInCondition {

		@DistributedLock(name = "n", condition = "#id != '#id'")
		public void run(String id) {
		}

	}

	static class MissingProperty {

		@DistributedLock(name = "n", lockAll = "#orders.![shopId]")
		public void run(List<Order> orders) {
		}

	}

	static class OpenType {

		@DistributedLock(name = "n", key = "#order")
		public void run(Order order) {
		}

	}

	static class Forms {

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS)
		public List<String> submit(Principal user) {
			return AuditedApplications.heldLocks();
		}

	}

}
