package io.distributedlock;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests for the keys that {@link TenantKeys} creates.
 */
class TenantKeysTests {

	private static final List<String> TEXTS = List.of("a", "b", "a:b", "@tenant=", "@tenant=a", "@tenant=a:b",
			"%40tenant%3Da", "@tenant=@tenant=a", "~", "库存", "x".repeat(600));

	@Test
	void scopedKeyHasTheTenantAsItsFirstPart() {
		LockKey key = TenantKeys.scope(() -> "acme", LockRequest.of("order", 42)).key();
		assertThat(key.id()).isEqualTo("order:%40tenant%3Dacme:42");
		assertThat(key.toDisplayString()).isEqualTo("order:@tenant=acme:42");
		assertThat(key.name()).isEqualTo("order");
		assertThat(key.tenant()).isEqualTo("acme");
		assertThat(key.withoutTenant()).isEqualTo(LockKey.of("order", 42));
		assertThat(key).isEqualTo(LockKey.of("order", 42).forTenant("other").forTenant("acme"));
	}

	@Test
	void differentTenantsAndKeysNeverHaveTheSameId() {
		Random random = new Random(29);
		Map<String, List<?>> seen = new HashMap<>();
		for (int i = 0; i < 5000; i++) {
			String tenant = (random.nextInt(3) > 0) ? text(random) : null;
			List<String> parts = IntStream.range(0, random.nextInt(4)).mapToObj((part) -> text(random)).toList();
			LockRequest request = LockRequest.of("order", parts.toArray());
			LockRequest scoped = TenantKeys.scope(() -> tenant, (tenant != null) ? request : request.asGlobal());
			List<?> lock = Arrays.asList(tenant, parts);
			assertThat(seen.computeIfAbsent(scoped.key().id(), (id) -> lock)).isEqualTo(lock);
			assertThat(scoped.key().tenant()).isEqualTo(tenant);
			assertThat(TenantKeys.scope(() -> "another", scoped).key()).isEqualTo(scoped.key());
			assertThatIdIsOfAnOrdinaryKey(scoped.key());
		}
	}

	private static String text(Random random) {
		return TEXTS.get(random.nextInt(TEXTS.size()));
	}

	private static void assertThatIdIsOfAnOrdinaryKey(LockKey key) {
		assertThat(LockKey.of(key.name(), key.parts().toArray()).id()).isEqualTo(key.id());
		if (!key.id().contains("~")) {
			assertThat(Arrays.stream(key.id().split(":")).skip(1))
				.map((part) -> URLDecoder.decode(part, StandardCharsets.UTF_8))
				.isEqualTo(key.parts());
		}
	}

	@Test
	void globalKeyRetainsItsId() {
		LockRequest request = LockRequest.of("job", "nightly").forTenant("acme").asGlobal().withRenew(false).asWork();
		assertThat(TenantKeys.scope(() -> "acme", request).key().id()).isEqualTo("job:nightly");
		assertThat(request).isNotEqualTo(LockRequest.of("job", "nightly").withRenew(false));
	}

	@Test
	void requestIsScopedOnlyOnce() {
		LockTenantResolver resolver = () -> "acme";
		LockRequest order = LockRequest.of("order", 42);
		for (LockRequest request : List.of(order, order.asGlobal(), order.forTenant("globex"))) {
			LockRequest scoped = TenantKeys.scope(resolver, request).asWork().withRenew(false);
			assertThat(TenantKeys.scope(resolver, scoped)).isSameAs(scoped);
			assertThat(TenantKeys.scope(resolver, List.of(scoped), () -> null).get(0)).isSameAs(scoped);
		}
	}

	@Test
	void requestIsScopedAgainAfterItsTenantHasChanged() {
		LockTenantResolver resolver = () -> "acme";
		LockRequest global = TenantKeys.scope(resolver, LockRequest.of("order", "@tenant=acme")).asGlobal();
		assertThat(TenantKeys.scope(resolver, global).key().parts()).containsExactly("@tenant=", "@tenant=acme");
	}

	@Test
	void requestIsUnchangedWithoutAResolver() {
		LockRequest request = LockRequest.of("order", "@tenant=acme", 42);
		assertThat(TenantKeys.scope(null, request)).isSameAs(request);
	}

	@Test
	void explicitTenantMustNotBeBlank() {
		assertThatIllegalArgumentException().isThrownBy(() -> LockRequest.of("order").forTenant(" "))
			.withMessageContaining("'order'");
	}

}
