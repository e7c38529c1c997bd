package io.distributedlock.boot.autoconfigure.audit;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.spring.DistributedLock;
import jakarta.annotation.PostConstruct;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for calls through {@code this} from final methods, and from methods that hold a
 * lock of the same name.
 */
@ExtendWith(OutputCaptureExtension.class)
class DelegatingCallTests {

	@Test
	void callsWithTheSameKeyAreNotReported(CapturedOutput output) {
		AuditedApplications.runner().withBean(SameKey.class).run((context) -> assertThat(context).hasNotFailed());
		assertThat(AuditedApplications.warnings(output)).isEmpty();
	}

	@Test
	void callsWithAnotherKeyFailStartup() {
		assertRejected(AuditedApplications.runner().withBean(OtherKey.class), "accessor", "getter", "otherOrder",
				"literal", "concatenation", "secondPart", "fewerParts", "noKey", "otherCondition");
	}

	@Test
	void callsWithAnUntraceableKeyFailStartup() {
		assertRejected(AuditedApplications.runner().withBean(UntraceableKey.class), "text", "shortcut", "wrapped",
				"reassigned", "loaded", "property", "computed", "ancestors", "counter", "others", "listAsOneKey",
				"parents", "third", "parentOfEach", "unrelated", "unrelatedParameter", "mappedToOthers", "sharedLambda",
				"mapValues", "extendedCopy", "elementAsPart", "otherPrefix", "otherArguments");
	}

	@Test
	void suggestedAssertionStartsAndRejectsAnotherKey() {
		AuditedApplications.runner()
			.withBean(UntraceableKey.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("LockContext.assertHeld(LockKey.of(\"order\", <#id of the call>))",
						"for (var key : <#ids of the call>)", "<#shop of the call>, <#id of the call>"));
		AuditedApplications.runner()
			.withPropertyValues(AuditedApplications.STRICT)
			.withBean(AssertedKey.class)
			.run((context) -> {
				AssertedKey orders = context.getBean(AssertedKey.class);
				orders.loaded(1L, new Order(1L, null, null));
				orders.wrapped(1L);
				orders.sortedCopy(List.of(2L, 1L));
				orders.ordered(2L, 1L);
				orders.collected(2L, 1L);
				orders.prefixedCopy(1L);
				orders.parts("shop", 1L);
				assertThatExceptionOfType(IllegalStateException.class)
					.isThrownBy(() -> orders.loaded(1L, new Order(2L, null, null)));
			});
	}

	@Test
	void finalMethodRunsOnTheProxyAndIsNotReported(CapturedOutput output) {
		AuditedApplications.runner()
			.withBean(Cleanup.class)
			.run((context) -> assertThat(context.getBean(Cleanup.class).get()).containsExactly("cleanup"));
		assertThat(AuditedApplications.warnings(output)).isEmpty();
	}

	@Test
	void finalMethodBehindAnInterfaceProxyFailsStartup() {
		assertRejected(AuditedApplications.runner()
			.withPropertyValues("spring.aop.proxy-target-class=false")
			.withBean("job", ExposedCleanup.class), "get");
	}

	@Test
	void finalMethodThatRunsOnTheBeanFailsStartup() {
		assertRejected(AuditedApplications.runner().withBean(EagerCleanup.class), "initialize", "indirect");
	}

	@Test
	void keepForOrMinHoldThatTheCallerLacksIsReported(CapturedOutput output) {
		AuditedApplications.runner().withBean(NotKept.class).run((context) -> {
			context.getBean(NotKept.class).without(1);
			context.getBean(NotKept.class).without(1);
		});
		assertReported(output, "without", "shorter", "unknownKey", "all", "withoutMinHold", "keptOnlyAfterSuccess",
				"withoutKeep");
		assertThat(output).contains("the keepFor or minHold of the lock 'payment' has no effect")
			.doesNotContain("does not acquire");
	}

	@Test
	void callerThatKeepsTheLockLongEnoughIsNotReported(CapturedOutput output) {
		AuditedApplications.runner().withBean(Kept.class).run((context) -> {
			Kept payments = context.getBean(Kept.class);
			payments.same(1);
			assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> payments.same(1));
		});
		assertThat(AuditedApplications.warnings(output)).isEmpty();
	}

	private static void assertRejected(ApplicationContextRunner application, String... callers) {
		application.run((context) -> assertThat(AuditedApplications.errors(context))
			.contains(Stream.of(callers).map((caller) -> "." + caller + "(").toList()));
	}

	private static void assertReported(CapturedOutput output, String... callers) {
		assertThat(AuditedApplications.warnings(output)).singleElement()
			.asString()
			.contains(Stream.of(callers).map((caller) -> "." + caller + "(").toList());
	}

	public record OrderId(Long value) {
	}

	public record Order(Long id, Long parentId, Order parent) {

		public Long getUserId() {
			return this.id;
		}

		public Long getSellerId() {
			return this.parentId;
		}

	}

	public static class Orders {

		@DistributedLock(name = "order", key = "#root.args")
		public void allArguments(String shop, Long id) {
		}

		@DistributedLock(name = "order", key = "#id")
		public void cancel(Long id) {
		}

		@DistributedLock(name = "order", key = "#order.id()")
		public void cancel(Order order) {
		}

		@DistributedLock(name = "order", lockAll = "#ids")
		public void cancel(List<Long> ids) {
		}

		@DistributedLock(name = "order", key = "'order:' + #id")
		public void prefixed(Long id) {
		}

		@DistributedLock(name = "order", key = { "#shop", "#id" })
		public void inShop(String shop, Long id) {
		}

		@DistributedLock(name = "order", key = "#id", condition = "#id > 0")
		public void ifSaved(Long id) {
		}

	}

	public static class SameKey extends Orders {

		@DistributedLock(name = "order", key = "#id")
		public void required(Long id) {
			cancel(Objects.requireNonNull(id));
			cancel(Objects.requireNonNull(id, "id"));
		}

		@DistributedLock(name = "order", lockAll = "#ids")
		public void views(List<Long> ids) {
			List.copyOf(ids).forEach(this::cancel);
			cancel(ids.stream().filter((id) -> id > 0).toList());
			cancel(ids.getFirst());
			ids.forEach((id) -> cancel(List.of(id)));
		}

		@DistributedLock(name = "order", lockAll = "#orders.![id]")
		public void mapped(List<Order> orders) {
			orders.forEach(this::cancel);
			orders.forEach((order) -> cancel(order.id()));
			orders.stream().map(Order::id).forEach(this::cancel);
		}

		@DistributedLock(name = "order", lockAll = "#orders.!['order:' + id]")
		public void prefixedElements(Order[] orders) {
			Arrays.stream(orders).forEach((order) -> prefixed(order.id()));
		}

		@DistributedLock(name = "order", lockAll = "#ids")
		public void valueObjects(List<OrderId> ids) {
			ids.forEach((id) -> cancel(id.value()));
		}

		@DistributedLock(name = "order", lockAll = "#amounts.keySet()")
		public void mapKeys(Map<Long, Long> amounts) {
			amounts.forEach((id, _) -> cancel(id));
			for (Map.Entry<Long, Long> entry : amounts.entrySet()) {
				cancel(entry.getKey());
			}
		}

		@DistributedLock(name = "order", key = "#root.args")
		public void arguments(String shop, Long id) {
			allArguments(shop, id);
		}

		@DistributedLock(name = "order", key = "${none:or}der:#{id}")
		public void placeholder(Long id) {
			prefixed(id);
		}

		@DistributedLock(name = "order", lockAll = "#ids")
		public void loop(List<Long> ids) {
			for (Long id : ids) {
				cancel(id);
			}
			for (int i = 0; i < ids.size(); i++) {
				cancel(ids.get(i));
			}
			ids.stream().sorted().forEach(this::cancel);
			cancel(ids);
		}

		@DistributedLock(name = "order", lockAll = "#orders.![id]")
		public void projection(Order[] orders) {
			for (Order order : orders) {
				cancel(order.id());
			}
		}

		@DistributedLock(name = "order", lockAll = { "#from", "#to" })
		public void pair(Long from, Long to) {
			cancel(from);
			cancel(to);
		}

		@DistributedLock(name = "order", lockAll = "{#from, #to}")
		public void inlinePair(Long from, Long to) {
			cancel(to);
		}

		@DistributedLock(name = "order", key = "#id")
		public void retried(Long id) {
			for (int i = 0; i < 3; i++) {
				cancel(id);
			}
		}

		@DistributedLock(name = "order", key = "1")
		public void constant() {
			cancel(1L);
		}

		@DistributedLock(name = "order", key = "#order.id()")
		public void accessor(Order order) {
			cancel(order.id());
		}

		@DistributedLock(name = "order", key = "#order?.getUserId()")
		public void getter(Order order) {
			cancel(order.getUserId());
		}

		@DistributedLock(name = "order", key = "#id")
		public void valueObject(OrderId id) {
			cancel(id.value());
		}

		@DistributedLock(name = "order", key = "#id")
		public void list(Long id) {
			cancel(List.of(id));
		}

		@DistributedLock(name = "order", key = "#id")
		public void parsed(String id) {
			cancel(Long.parseLong(id));
		}

		@DistributedLock(name = "order", key = "#params['id']")
		public void entry(Map<String, Long> params) {
			cancel(params.get("id"));
		}

		@DistributedLock(name = "order", key = "args[1]")
		public void position(String reason, Long id) {
			firstPosition(id);
		}

		@DistributedLock(name = "order", key = "args[0]")
		public void firstPosition(Long id) {
		}

		@DistributedLock(name = "order", key = "order:#{order.id()}")
		public void template(Order order) {
			prefixed(order.id());
		}

		@DistributedLock(name = "order", key = { "'7'", "#order.id()" })
		public void parts(Order order) {
			inShop(String.valueOf(7), order.id());
		}

		@DistributedLock(name = "order", key = "#order.id", condition = "#order.id() > 0")
		public void condition(Order order) {
			ifSaved(order.id());
		}

	}

	public static class UntraceableKey extends Orders {

		@DistributedLock(name = "order", lockAll = "#orders.![id]")
		public void parentOfEach(List<Order> orders) {
			for (Order order : orders) {
				cancel(order.parentId());
			}
		}

		@DistributedLock(name = "order", lockAll = "#ids")
		public void unrelated(List<Long> ids) {
			List.of(parentOf(1L)).forEach(this::cancel);
		}

		@DistributedLock(name = "order", lockAll = "#ids")
		public void unrelatedParameter(List<Long> ids, List<Long> others) {
			others.forEach(this::cancel);
		}

		@DistributedLock(name = "order", lockAll = "#ids")
		public void mappedToOthers(List<Long> ids) {
			ids.stream().map(this::parentOf).forEach(this::cancel);
		}

		@DistributedLock(name = "order", lockAll = "#ids")
		public void sharedLambda(List<Long> ids, List<Long> others) {
			Consumer<Long> cancel = this::cancel;
			ids.forEach(cancel);
			others.forEach(cancel);
		}

		@DistributedLock(name = "order", lockAll = "#amounts.keySet()")
		public void mapValues(Map<Long, Long> amounts) {
			amounts.forEach((_, amount) -> cancel(amount));
		}

		@DistributedLock(name = "order", lockAll = "#ids")
		public void extendedCopy(List<Long> ids) {
			List<Long> copy = new ArrayList<>(ids);
			copy.add(0L);
			cancel(copy);
		}

		@DistributedLock(name = "order", lockAll = "#ids")
		public void elementAsPart(List<Long> ids) {
			ids.forEach((id) -> inShop("shop", id));
		}

		@DistributedLock(name = "order", lockAll = "#ids")
		public void otherPrefix(List<Long> ids) {
			ids.forEach(this::prefixed);
		}

		@DistributedLock(name = "order", key = "#root.args")
		public void otherArguments(String shop, Long id, Long other) {
			allArguments(shop, other);
		}

		@DistributedLock(name = "order", key = "#id.toString()")
		public void text(OrderId id) {
			cancel(id.value());
		}

		@DistributedLock(name = "order", key = "#order.parent.id")
		public void shortcut(Order order) {
			cancel(order.parentId());
		}

		@DistributedLock(name = "order", key = "#id")
		public void wrapped(Long id) {
			cancel(new Order(id, null, null));
		}

		@DistributedLock(name = "order", key = "#id")
		public void reassigned(Long id) {
			if (id == null) {
				id = Long.getLong("order");
			}
			cancel(id);
		}

		@DistributedLock(name = "order", key = "#id")
		public void loaded(Long id) {
			cancel(parentOf(id));
		}

		@DistributedLock(name = "order", key = "#id")
		public void property(Long id, Order order) {
			cancel(order.getSellerId());
		}

		@DistributedLock(name = "order", key = "#id")
		public void computed(Long id) {
			cancel(id + 1);
		}

		@DistributedLock(name = "order", key = "#id")
		public void ancestors(Long id) {
			for (Long next = id; next < 9; next = parentOf(next)) {
				cancel(next);
			}
		}

		@DistributedLock(name = "order", key = "0")
		public void counter() {
			for (int i = 0; i < 3; i++) {
				cancel((long) i);
			}
		}

		@DistributedLock(name = "order", key = "#id")
		public void others(Long id, List<Long> ids) {
			ids.forEach(this::cancel);
		}

		@DistributedLock(name = "order", key = "#ids")
		public void listAsOneKey(List<Long> ids) {
			cancel(ids);
		}

		@DistributedLock(name = "order", lockAll = "#ids")
		public void parents(List<Long> ids) {
			ids.forEach((id) -> cancel(parentOf(id)));
		}

		@DistributedLock(name = "order", lockAll = { "#from", "#to" })
		public void third(Long from, Long to, Long fee) {
			cancel(fee);
		}

		private Long parentOf(Long id) {
			return id + 1;
		}

	}

	public static class AssertedKey extends Orders {

		@DistributedLock(name = "order", key = "#id")
		public void wrapped(Long id) {
			Order order = new Order(id, null, null);
			LockContext.assertHeld(LockKey.of("order", order.id()));
			cancel(order);
		}

		@DistributedLock(name = "order", lockAll = "#ids")
		public void sortedCopy(List<Long> ids) {
			new TreeSet<>(ids).forEach((id) -> {
				LockContext.assertHeld(LockKey.of("order", id));
				cancel(id);
			});
		}

		@DistributedLock(name = "order", lockAll = { "#from", "#to" })
		public void ordered(Long from, Long to) {
			LockContext.assertHeld(LockKey.of("order", Math.min(from, to)));
			cancel(Math.min(from, to));
		}

		@DistributedLock(name = "order", lockAll = { "#from", "#to" })
		public void collected(Long from, Long to) {
			List<Long> ids = List.of(from, to);
			for (var key : ids) {
				LockContext.assertHeld(LockKey.of("order", key));
			}
			cancel(ids);
		}

		@DistributedLock(name = "order", key = "'order:' + #id")
		public void prefixedCopy(Long id) {
			LockContext.assertHeld(LockKey.of("order", "order:" + Math.abs(id)));
			prefixed(Math.abs(id));
		}

		@DistributedLock(name = "order", key = { "#shop", "#id" })
		public void parts(String shop, Long id) {
			LockContext.assertHeld(LockKey.of("order", shop, Math.abs(id)));
			inShop(shop, Math.abs(id));
		}

		@DistributedLock(name = "order", key = "#id")
		public void loaded(Long id, Order order) {
			LockContext.assertHeld(LockKey.of("order", order.id()));
			cancel(order.id());
		}

	}

	public static class OtherKey extends Orders {

		@DistributedLock(name = "order", key = "#order.id()")
		public void accessor(Order order) {
			cancel(order.parentId());
		}

		@DistributedLock(name = "order", key = "#order.getUserId()")
		public void getter(Order order) {
			cancel(order.getSellerId());
		}

		@DistributedLock(name = "order", key = "#order.id")
		public void otherOrder(Order order, Order other) {
			cancel(other);
		}

		@DistributedLock(name = "order", key = "#id")
		public void literal(Long id) {
			cancel(42L);
		}

		@DistributedLock(name = "order", key = "'order:' + #id")
		public void concatenation(Long id, Long other) {
			prefixed(other);
		}

		@DistributedLock(name = "order", key = { "#shop", "#id" })
		public void secondPart(String shop, Long id, Long other) {
			inShop(shop.substring(1), other);
		}

		@DistributedLock(name = "order", key = "#id")
		public void fewerParts(String shop, Long id) {
			inShop(shop, id);
		}

		@DistributedLock(name = "order")
		public void noKey(Long id) {
			cancel(id);
		}

		@DistributedLock(name = "order", key = "#id", condition = "#amount > 0")
		public void otherCondition(Long id, long amount) {
			ifSaved(id);
		}

	}

	// Has the structure of Spring's QuartzJobBean.
	public abstract static class Job implements Supplier<List<String>> {

		@Override
		public final List<String> get() {
			return helper();
		}

		private List<String> helper() {
			return step();
		}

		protected abstract List<String> step();

	}

	public static class Cleanup extends Job {

		@Override
		@DistributedLock(name = "cleanup")
		protected List<String> step() {
			return AuditedApplications.heldLocks();
		}

	}

	public interface Steps {

		List<String> get();

		List<String> step();

	}

	public static class ExposedCleanup implements Steps {

		@Override
		public final List<String> get() {
			return step();
		}

		@Override
		@DistributedLock(name = "cleanup")
		public List<String> step() {
			return AuditedApplications.heldLocks();
		}

	}

	public static class EagerCleanup extends Cleanup {

		@PostConstruct
		public final void initialize() {
			step();
		}

		public void indirect() {
			get();
		}

	}

	public static class Payments {

		@DistributedLock(name = "payment", key = "#id", keepFor = "10m")
		public void pay(long id) {
		}

		@DistributedLock(name = "payment", key = "#id", minHold = "1m")
		public void remind(long id) {
		}

		@DistributedLock(name = "payment", key = "#id", ttl = "30s", keepFor = "30s")
		public void confirm(long id) {
		}

	}

	public static class NotKept extends Payments {

		@DistributedLock(name = "payment", key = "#id", waitTime = "0s")
		public void without(long id) {
			pay(id);
		}

		@DistributedLock(name = "payment", key = "#id", keepFor = "5s")
		public void shorter(long id) {
			pay(id);
		}

		@DistributedLock(name = "payment", key = "#id")
		public void unknownKey(String id) {
			pay(Long.parseLong(id));
		}

		@DistributedLock(name = "payment", lockAll = "#ids")
		public void all(List<Long> ids) {
			ids.forEach(this::pay);
		}

		@DistributedLock(name = "payment", key = "#id")
		public void withoutMinHold(long id) {
			remind(id);
		}

		@DistributedLock(name = "payment", key = "#id", keepFor = "10m")
		public void keptOnlyAfterSuccess(long id) {
			remind(id);
		}

		@DistributedLock(name = "payment", key = "#id")
		public void withoutKeep(long id) {
			confirm(id);
		}

	}

	public static class Kept extends Payments {

		@DistributedLock(name = "payment", key = "#id", waitTime = "0s", keepFor = "10m")
		public void same(long id) {
			pay(id);
			confirm(id);
		}

		@DistributedLock(name = "payment", key = "#id", minHold = "20m")
		public void longMinHold(long id) {
			pay(id);
			remind(id);
		}

	}

}
