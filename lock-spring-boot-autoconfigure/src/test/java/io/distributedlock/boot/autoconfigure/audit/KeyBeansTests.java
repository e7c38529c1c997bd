package io.distributedlock.boot.autoconfigure.audit;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.key.LockKeyConverter;
import org.junit.jupiter.api.Test;

import org.springframework.cache.interceptor.KeyGenerator;
import org.springframework.cache.interceptor.SimpleKeyGenerator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests key generators, converters, bean references and default names in an application.
 */
class KeyBeansTests {

	@Test
	void beansAreCheckedAtStartupAndCreatedByTheFirstCall() {
		AuditedApplications.runner()
			.withPropertyValues(AuditedApplications.STRICT, "app.region=eu")
			.withUserConfiguration(Shop.class, Keys.class)
			.run((context) -> {
				assertThat(context.getBean(Keys.class).created).hasValue(0);
				Shop shop = context.getBean(Shop.class);
				assertThat(shop.generated("a", 1)).containsExactly("n:Shop.generated.a.1");
				assertThat(shop.simple("a", 1)).containsExactly("n:%5Ba%2C1%5D");
				assertThat(shop.converted(new Sku("tea"), Set.of(new Sku("b"), new Sku("a"))))
					.containsExactly("n:tea:eu-tea:%7Ba%2Cb%7D");
				assertThat(shop.all(List.of(new Sku("b"), new Sku("a")))).containsExactly("n:a", "n:b");
				assertThat(shop.tenant()).containsExactly("n:acme");
				assertThatIllegalArgumentException().isThrownBy(() -> shop.generated(new Sku("tea"), 1))
					.withMessageContaining("identity hash code");
				assertThatIllegalArgumentException().isThrownBy(() -> shop.hashed(new Sku("tea")))
					.withMessageContaining("identity hash code");
			});
	}

	@Test
	void wrongGeneratorFailsStartup() {
		AuditedApplications.runner()
			.withUserConfiguration(WrongGenerators.class, Keys.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("'missing' is not a bean", "java.lang.String, not a KeyGenerator",
						"both keyGenerator and key", "Write keyGenerator = \""));
	}

	@Test
	void namelessMethodsWithTheSamePrefixFailStartup() {
		AuditedApplications.runner()
			.withUserConfiguration(Credits.class, Refunds.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("Credits.add(long)", "Refunds.refund(long)", "start with 'credit:'",
						"Set name = \"credit\"", "distributed-lock.default-name=app")
				.hasMessageNotContainingAny(".other", ".job"));
	}

	@Test
	void defaultNameAppliesToNamelessLocksThatHaveAKey() {
		AuditedApplications.runner()
			.withPropertyValues(AuditedApplications.STRICT, "distributed-lock.default-name=app")
			.withUserConfiguration(Credits.class, Refunds.class)
			.run((context) -> {
				assertThat(context.getBean(Credits.class).add(1)).containsExactly("app:credit%3A1")
					.isEqualTo(context.getBean(Refunds.class).refund(1));
				assertThat(context.getBean(Credits.class).job()).containsExactly("Credits.job");
				assertThat(context.getBean(Credits.class).search()).containsExactly("search_lock")
					.isEqualTo(context.getBean(Refunds.class).search());
			});
	}

	@Test
	void expressionsInNamesAndLiteralsFailStartup() {
		AuditedApplications.runner()
			.withUserConfiguration(Traps.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("Write name = \"order\", key = \"#id\".", "name = \"${:order:#{id}}\"",
						"Write key = \"'order:' + #id\"."));
	}

	@Test
	void confirmedNameKeepsItsLockAndIsWhatSpringResolves() {
		AuditedApplications.runner().withUserConfiguration(Confirmed.class).run((context) -> {
			assertThat(context.getBean(Confirmed.class).name(1)).containsExactly("order%3A%23%7Bid%7D");
			assertThat(context.getEnvironment().resolveRequiredPlaceholders("${:order:#{id}}"))
				.isEqualTo("order:#{id}");
		});
	}

	@Configuration(proxyBeanMethods = false)
	static class Keys {

		final AtomicInteger created = new AtomicInteger();

		@Bean
		@Lazy
		KeyGenerator joining() {
			this.created.incrementAndGet();
			return (target, method, arguments) -> target.getClass().getSimpleName() + "." + method.getName() + "."
					+ arguments[0] + "." + arguments[1];
		}

		@Bean
		KeyGenerator simple() {
			return new SimpleKeyGenerator();
		}

		@Bean
		KeyGenerator hashing() {
			return (target, method, arguments) -> Arrays.hashCode(arguments);
		}

		@Bean
		@Lazy
		LockKeyConverter<Sku> skuKeys() {
			this.created.incrementAndGet();
			return LockKeyConverter.of(Sku.class, (sku) -> sku.code);
		}

		@Bean
		@Lazy
		String tenant() {
			this.created.incrementAndGet();
			return "ACME";
		}

	}

	static final class Sku {

		private final String code;

		Sku(String code) {
			this.code = code;
		}

	}

	static class Shop {

		@DistributedLock(name = "n", keyGenerator = "joining")
		public List<String> generated(Object first, int second) {
			return AuditedApplications.heldLocks();
		}

		@DistributedLock(name = "n", keyGenerator = "simple")
		public List<String> simple(String first, int second) {
			return AuditedApplications.heldLocks();
		}

		@DistributedLock(name = "n", keyGenerator = "hashing")
		public void hashed(Sku sku) {
		}

		@DistributedLock(name = "n", key = { "#sku", "${app.region}-#{#sku}", "#skus" })
		public List<String> converted(Sku sku, Set<Sku> skus) {
			return AuditedApplications.heldLocks();
		}

		@DistributedLock(name = "n", lockAll = "#skus")
		public List<String> all(List<Sku> skus) {
			return AuditedApplications.heldLocks();
		}

		@DistributedLock(name = "n", key = "@tenant.toLowerCase()")
		public List<String> tenant() {
			return AuditedApplications.heldLocks();
		}

	}

	static class WrongGenerators {

		@DistributedLock(keyGenerator = "missing")
		public void missing() {
		}

		@DistributedLock(keyGenerator = "tenant")
		public void wrongType() {
		}

		@DistributedLock(keyGenerator = "simple", key = "#id")
		public void both(long id) {
		}

	}

	static class Credits {

		@DistributedLock(key = "'credit:' + #userId")
		public List<String> add(long userId) {
			return AuditedApplications.heldLocks();
		}

		@DistributedLock(key = "'other:' + #userId")
		public void other(long userId) {
		}

		@DistributedLock(key = "'other:' + #userId")
		public void other(String userId) {
		}

		@DistributedLock
		public List<String> job() {
			return AuditedApplications.heldLocks();
		}

		@DistributedLock("search_lock")
		public List<String> search() {
			return AuditedApplications.heldLocks();
		}

	}

	static class Refunds {

		@DistributedLock(key = "credit:#{#id}")
		public List<String> refund(long id) {
			return AuditedApplications.heldLocks();
		}

		@DistributedLock("search_lock")
		public List<String> search() {
			return AuditedApplications.heldLocks();
		}

	}

	static class Confirmed {

		@DistributedLock(name = "${:order:#{id}}")
		public List<String> name(long id) {
			return AuditedApplications.heldLocks();
		}

	}

	static class Traps {

		@DistributedLock(name = "order:#{id}")
		public List<String> name(long id) {
			return AuditedApplications.heldLocks();
		}

		@DistributedLock(name = "order", key = "'order:#id'")
		public void literal(long id) {
		}

	}

}
