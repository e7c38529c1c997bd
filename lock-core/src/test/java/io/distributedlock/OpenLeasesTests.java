package io.distributedlock;

import java.lang.ref.WeakReference;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests for {@link OpenLeases}, through the owner that has them.
 */
class OpenLeasesTests {

	private final LockOwner owner = LockOwner.create("test");

	@ParameterizedTest
	@ValueSource(longs = { 1, 2, 3, 4, 5 })
	void anOwnerAnswersLikeAPlainListWhateverIsOpenedGroupedLostKeptAndClosed(long seed) {
		Random random = new Random(CoreSeeds.fixed(seed));
		List<Lease> open = new ArrayList<>();
		Map<Lease, Integer> groups = new IdentityHashMap<>();
		for (int step = 0; step < 3000; step++) {
			LockKey key = LockKey.of(random.nextBoolean() ? "stock" : "order", random.nextInt(6));
			// In waves, from none to more than are looked through one by one.
			boolean growing = step / 150 % 2 == 0;
			int choice = random.nextInt(10);
			if (open.isEmpty() || choice < (growing ? 5 : 1)) {
				open.add(opened(key));
			}
			else if (choice < 7) {
				this.owner.closed(open.remove(random.nextInt(open.size())));
			}
			else if (choice == 7) {
				this.owner.lost(open.get(random.nextInt(open.size())));
			}
			else if (choice == 8) {
				this.owner.kept(open.get(random.nextInt(open.size())));
			}
			else if (open.size() > 1) {
				List<Lease> together = open.subList(random.nextInt(open.size() - 1), open.size());
				this.owner.grouped(together);
				for (Lease lease : together) {
					groups.put(lease, step);
				}
			}
			assertThat(this.owner.leases()).isEqualTo(open);
			assertThat(this.owner.leases(key)).isEqualTo(open.stream().filter((it) -> it.key().equals(key)).toList());
			assertThat(this.owner.innermost(key.name())).isEqualTo(innermost(open, groups, key.name()));
		}
	}

	private static List<Lease> innermost(List<Lease> open, Map<Lease, Integer> groups, String name) {
		List<Lease> named = open.stream().filter((lease) -> lease.key().name().equals(name)).toList();
		if (named.isEmpty()) {
			return named;
		}
		Lease last = named.get(named.size() - 1);
		Integer group = groups.get(last);
		return (group == null) ? List.of(last)
				: named.stream().filter((lease) -> group.equals(groups.get(lease))).toList();
	}

	// Less than a second, or several minutes if each step looks at all leases.
	@Test
	@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
	void manyLeasesAreOpenedAfterALossAndClosedOutermostFirstWithoutLookingAtAllOfThem() {
		Lease lost = opened(LockKey.of("lost"));
		this.owner.lost(lost);
		List<Lease> many = IntStream.range(0, 200_000).mapToObj((i) -> opened(LockKey.of("stock", i))).toList();
		assertThat(this.owner.leases()).hasSize(many.size() + 1);
		many.forEach(this.owner::closed);
		assertThat(this.owner.leases()).containsExactly(lost);
	}

	@ParameterizedTest
	@ValueSource(ints = { 0, 40 })
	void nothingStaysOfALostLeaseThatNoCodeHasUnlessItIsKept(int others) {
		List<Lease> open = new ArrayList<>();
		IntStream.range(0, others).forEach((i) -> open.add(opened(LockKey.of("other", i))));
		WeakReference<LockKey> forgotten = lose("forgotten", false);
		lose("kept", true);
		await().atMost(Duration.ofSeconds(30)).until(() -> {
			System.gc();
			this.owner.closed(opened(LockKey.of("next")));
			return forgotten.get() == null;
		});
		open.addAll(this.owner.leases(LockKey.of("kept")));
		assertThat(this.owner.leases()).hasSize(others + 1).isEqualTo(open);
	}

	private WeakReference<LockKey> lose(String name, boolean kept) {
		Lease lease = opened(LockKey.of(name));
		this.owner.lost(lease);
		if (kept) {
			this.owner.kept(lease);
		}
		return new WeakReference<>(lease.key());
	}

	/** An owner asks a lease for nothing but its key. */
	private Lease opened(LockKey key) {
		Lease lease = (Lease) Proxy.newProxyInstance(Lease.class.getClassLoader(), new Class<?>[] { Lease.class },
				(proxy, method, arguments) -> switch (method.getName()) {
					case "key" -> key;
					case "equals" -> proxy == arguments[0];
					case "toString" -> key + "@" + System.identityHashCode(proxy);
					default -> throw new AssertionError(method);
				});
		this.owner.opened(lease, false);
		return lease;
	}

}
