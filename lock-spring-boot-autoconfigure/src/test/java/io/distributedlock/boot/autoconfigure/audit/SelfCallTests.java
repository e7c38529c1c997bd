package io.distributedlock.boot.autoconfigure.audit;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.DistributedLock;
import jakarta.annotation.PostConstruct;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.OverridingClassLoader;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for calls through {@code this} that the audit finds in bytecode.
 */
@ExtendWith(OutputCaptureExtension.class)
class SelfCallTests {

	@Test
	void everyCallThroughThisFailsStartupWithItsEntryMethod() {
		AuditedApplications.runner()
			.withBean(Bypassing.class)
			.run((context) -> assertThat(AuditedApplications.errors(context))
				.contains("Bypassing.sell(String) called from new SelfCallTests.Bypassing()",
						"the call through 'this' in line ", "does not acquire the lock 'stock'")
				.contains(Stream
					.of("direct", "lambda", "methodReference", "anonymousClass", "innerClass", "nestedClass",
							"helperChain", "staticHelper", "localVariable", "inCatch", "inSwitch", "superCall",
							"initialize", "packagePrivate", "otherName", "otherKey", "readLock", "conditionalLock",
							"templateMethod", "defaultMethod", "genericCall", "recursive")
					.map((entry) -> "." + entry + "(")
					.toList()));
	}

	@Test
	void callsThatHoldTheLockOrUseAnotherObjectAreNotReported(CapturedOutput output) {
		AuditedApplications.runner().withBean(Correct.class).run((context) -> assertThat(context).hasNotFailed());
		assertThat(AuditedApplications.warnings(output)).isEmpty();
	}

	@Test
	void remediesAcquireTheLock() {
		AuditedApplications.runner()
			.withPropertyValues(AuditedApplications.STRICT)
			.withBean(Correct.class)
			.run((context) -> {
				assertThat(context.getBean(Correct.class).selfProxy("tea")).containsExactly("stock:tea");
				assertThat(context.getBean(Correct.class).template("tea")).containsExactly("stock:tea");
			});
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void missingOrUnreadableClassFileDoesNotFailStartup(boolean missing) throws ClassNotFoundException {
		OverridingClassLoader loader = new OverridingClassLoader(getClass().getClassLoader()) {

			@Override
			protected boolean isEligibleForOverriding(String className) {
				return className.startsWith(SelfCallTests.class.getName());
			}

			@Override
			public InputStream getResourceAsStream(String name) {
				if (!name.contains(SelfCallTests.class.getSimpleName())) {
					return super.getResourceAsStream(name);
				}
				return missing ? null : new ByteArrayInputStream(new byte[] { 1, 2, 3 });
			}

		};
		AuditedApplications.runner()
			.withPropertyValues(AuditedApplications.STRICT)
			.withClassLoader(loader)
			.withBean(loader.loadClass(Unreadable.class.getName()))
			.run((context) -> assertThat(context).hasNotFailed());
	}

	public interface Selling<T> {

		List<String> sell(T product);

		default void defaultMethod(T product) {
			sell(product);
		}

	}

	public static class Shop {

		@DistributedLock(name = "stock", key = "#product")
		public List<String> sell(String product) {
			return AuditedApplications.heldLocks();
		}

	}

	public static class Unreadable extends Shop {

		public void direct() {
			sell("tea");
		}

	}

	public abstract static class Template<T> extends Shop {

		public void templateMethod(T product) {
			step(product);
		}

		protected abstract void step(T product);

	}

	public static class Bypassing extends Template<String> implements Selling<String> {

		Bypassing() {
			sell("tea");
		}

		@PostConstruct
		private void initialize() {
			sell("tea");
		}

		public void direct(long before, String product) {
			sell(product + (before * 2.0 + 1) + new long[] { before }[0]++);
		}

		public void lambda(List<String> products) {
			products.forEach((product) -> sell(product));
		}

		public void methodReference(List<String> products) {
			products.forEach(this::sell);
		}

		public Runnable anonymousClass(String product) {
			return new Runnable() {

				@Override
				public void run() {
					sell(product);
				}

			};
		}

		public void innerClass() {
			new Inner().run();
		}

		public void nestedClass() {
			new Nested(this).run();
		}

		public void helperChain() {
			first();
		}

		private void first() {
			second(this);
		}

		public void staticHelper() {
			second(this);
		}

		private static void second(Shop shop) {
			shop.sell("tea");
		}

		public void localVariable() {
			Object self = this;
			((Shop) self).sell("tea");
		}

		public void inCatch(Runnable action) {
			try {
				action.run();
			}
			catch (IllegalStateException ex) {
				sell(ex.getMessage());
			}
		}

		public void inSwitch(String product) {
			sell(switch (product) {
				case "a" -> "tea";
				default -> "coffee";
			});
		}

		public void superCall() {
			super.sell("tea");
		}

		void packagePrivate() {
			sell("tea");
		}

		public void genericCall() {
			Selling<String> selling = this;
			selling.sell("tea");
		}

		public void recursive(Throwable failure) {
			recursive(failure.getCause());
			sell("tea");
		}

		@Override
		protected void step(String product) {
			sell(product);
		}

		@DistributedLock(name = "customer", key = "#product")
		public void otherName(String product) {
			sell(product);
		}

		@DistributedLock(name = "stock", key = "#product")
		public void otherKey(String product, String gift) {
			sell(gift);
		}

		@DistributedLock(name = "stock", key = "#product", mode = LockMode.READ)
		public void readLock(String product) {
			sell(product);
		}

		@DistributedLock(name = "stock", key = "#product", condition = "#locked")
		public void conditionalLock(String product, boolean locked) {
			sell(product);
		}

		private final class Inner {

			void run() {
				Runnable later = () -> sell("tea");
				later.run();
			}

		}

		private record Nested(Shop shop) {

			void run() {
				this.shop.sell("tea");
			}

		}

	}

	public record Order(String product) {

		public String getProduct() {
			return this.product;
		}

	}

	public static class Correct extends Shop implements Consumer<String> {

		@Lazy
		@Autowired
		private Correct self;

		@Autowired
		private LockTemplate locks;

		@Override
		public List<String> sell(String product) {
			return super.sell(product.trim());
		}

		public List<String> selfProxy(String product) {
			return this.self.sell(product);
		}

		public List<String> template(String product) {
			return this.locks.execute(LockRequest.of("stock", product), (lease) -> sell(product));
		}

		public void otherInstance(Shop other, List<Shop> shops) {
			other.sell(toString());
			shops.forEach((shop) -> shop.sell(name(1L, 2.0)));
			List.of("tea").forEach(this.self::sell);
			new Thread(() -> other.sell(toString())).start();
		}

		private String name(long first, double second) {
			return first + "/" + second;
		}

		@Override
		@DistributedLock(name = "stock", key = "#id")
		public void accept(String id) {
			sell(id);
		}

		@DistributedLock(name = "stock", key = "#p1")
		public void sameLock(long amount, String id) {
			for (int i = 0; i < amount; i++) {
				helper(amount, id);
			}
			Runnable lambda = () -> sell(id);
			lambda.run();
			new Runnable() {

				@Override
				public void run() {
					sell(id);
				}

			}.run();
		}

		protected void helper(long amount, String product) {
			try {
				sell(product);
			}
			finally {
				read(product);
			}
		}

		@DistributedLock(name = "stock", key = "#product", mode = LockMode.READ)
		public void read(String product) {
		}

		@DistributedLock(name = "stock", key = "#order.product")
		public void property(Order order) {
			sell(order.product());
			sell(order.getProduct());
		}

		@DistributedLock(name = "stock", lockAll = "#products")
		public void all(List<String> products) {
			products.forEach(this::sell);
		}

		@DistributedLock(name = "number", key = "#id")
		public void primitive(long id) {
			boxed(id);
		}

		@DistributedLock(name = "number", key = "#id")
		public void boxed(Long id) {
		}

	}

}
