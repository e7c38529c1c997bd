package io.distributedlock.spring;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

import io.distributedlock.LockSettings;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import org.junit.jupiter.api.Test;

import org.springframework.aop.framework.ProxyFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests that a call with an unstable key is rejected, and that each remedy in the message
 * works.
 */
class ConcatenatedKeyTests {

	private final FakeLocks locks = new FakeLocks();

	private final Shelf shelf = proxy();

	private Shelf proxy() {
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS, (name) -> LockSettings.NONE,
				OnActiveTransaction.DEFER, true, null);
		ProxyFactory factory = new ProxyFactory(new Shelf());
		factory.addAdvisor(new DefaultDistributedLockAdvisor(() -> this.locks, () -> settings, (text) -> text,
				() -> false, List::of));
		return (Shelf) factory.getProxy();
	}

	@Test
	void objectWithoutToStringIsRejectedAndTheRemediesWork() {
		assertThatIllegalArgumentException().isThrownBy(() -> this.shelf.take(new Sku("tea")))
			.withMessageContainingAll("Shelf.take", "'sku:' + #sku", Sku.class.getName(), ".property to an object",
					"as a String parameter");
		assertThat(this.locks.requests).isEmpty();
		this.shelf.takeByProperty(new Sku("tea"));
		this.shelf.take(new Sku("tea").getCode());
		assertThat(keys()).containsExactly("sku:tea", "sku:tea");
	}

	@Test
	void listOrArrayOfSuchObjectsIsRejectedAndTheRemedyWorks() {
		for (Object skus : List.of(List.of(new Sku("a"), new Sku("b")), new Sku[] { new Sku("a"), new Sku("b") })) {
			assertThatIllegalArgumentException().isThrownBy(() -> this.shelf.take(skus))
				.withMessageContainingAll(Sku.class.getName(), ".![property] to a list or array");
			this.shelf.takeByProjection(skus);
		}
		assertThat(keys()).containsExactly("sku:a,b", "sku:a,b");
	}

	@Test
	void unorderedSetIsRejectedAndTheRemediesWork() {
		Set<String> codes = new HashSet<>(List.of("b", "a"));
		assertThatIllegalArgumentException().isThrownBy(() -> this.shelf.take(codes))
			.withMessageContainingAll("Shelf.take", "'sku:' + #sku", "java.util.HashSet", "TreeSet", "sorted List");
		this.shelf.take(new TreeSet<>(codes));
		this.shelf.take(codes.stream().sorted().toList());
		assertThat(keys()).containsExactly("sku:a,b", "sku:a,b");
	}

	@Test
	void lockAllChecksEachKeyButAcceptsAnUnorderedSetOfKeys() {
		assertThatIllegalArgumentException().isThrownBy(() -> this.shelf.takeAll(Set.of(new Sku("a"))))
			.withMessageContainingAll("Shelf.takeAll", Sku.class.getName());
		this.shelf.takeAll(Set.of("a", "b"));
		assertThat(keys()).containsExactlyInAnyOrder("sku:a", "sku:b");
	}

	@Test
	void conditionIsNotChecked() {
		this.shelf.takeIfPresent(new Sku("tea"));
		assertThat(keys()).containsExactly("tea");
	}

	private List<String> keys() {
		return this.locks.requests.stream().map((request) -> request.key().parts().get(0)).toList();
	}

	static class Shelf {

		@DistributedLock(name = "stock", key = "'sku:' + #sku")
		public void take(Object sku) {
		}

		@DistributedLock(name = "stock", key = "'sku:' + #sku.code")
		public void takeByProperty(Sku sku) {
		}

		@DistributedLock(name = "stock", key = "'sku:' + #sku.![code]")
		public void takeByProjection(Object sku) {
		}

		@DistributedLock(name = "stock", lockAll = "#skus.!['sku:' + #this]")
		public void takeAll(Set<?> skus) {
		}

		@DistributedLock(name = "stock", key = "#sku.code", condition = "'' + #sku != 'null'")
		public void takeIfPresent(Sku sku) {
		}

	}

	static class Sku {

		private final String code;

		Sku(String code) {
			this.code = code;
		}

		public String getCode() {
			return this.code;
		}

	}

}
