package io.distributedlock.boot.autoconfigure.engine;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockTemplate;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spring.aop.TestDoubles;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.support.AopUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Tests replace beans by mocks. A {@link LockTemplate} that is one gives no lease unless
 * it was told to, so that no annotated method could run. Behind this one the method runs
 * under a lease that costs nothing and means nothing, as if the lock were free; what the
 * test has told the mock counts, and it sees all calls.
 */
public final class MockedLocks implements InvocationHandler {

	private final LockTemplate mock;

	private final @Nullable LockTemplate spied;

	private final Supplier<LockTemplate> standIn = SingletonSupplier
		.of(() -> LockEngine.builder().store(new FreeStore()).deadlockDetection(false).build());

	private MockedLocks(LockTemplate mock) {
		this.mock = mock;
		this.spied = spiedInstance(mock);
	}

	/** Returns the original of a spy, whose calls are not recorded, or else null. */
	private static @Nullable LockTemplate spiedInstance(LockTemplate mock) {
		try {
			Object details = mockito("Mockito").getMethod("mockingDetails", Object.class).invoke(null, mock);
			Object settings = mockito("MockingDetails").getMethod("getMockCreationSettings").invoke(details);
			Object spied = mockito("mock.MockCreationSettings").getMethod("getSpiedInstance").invoke(settings);
			return (spied instanceof LockTemplate template) ? template : null;
		}
		catch (ReflectiveOperationException ex) {
			throw new IllegalStateException("This version of Mockito does not expose the original of a spy", ex);
		}
	}

	private static Class<?> mockito(String name) throws ClassNotFoundException {
		return Class.forName("org.mockito." + name, true, TestDoubles.class.getClassLoader());
	}

	/**
	 * Returns what annotated methods can take their locks from.
	 * @param locks what the application has
	 * @return the same, unless it is a mock
	 */
	public static LockTemplate orStandIn(LockTemplate locks) {
		return TestDoubles.isMock(locks) ? (LockTemplate) Proxy.newProxyInstance(LockTemplate.class.getClassLoader(),
				new Class<?>[] { LockTemplate.class }, new MockedLocks(locks)) : locks;
	}

	@Override
	public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] arguments)
			throws Throwable {
		if (method.getName().equals("tenantResolver")) {
			// A test that verifies all interactions does not expect this one.
			return (this.spied != null) ? this.spied.tenantResolver() : null;
		}
		Object answer = AopUtils.invokeJoinpointUsingReflection(this.mock, method,
				(arguments != null) ? arguments : new Object[0]);
		if (arguments == null || !isEmpty(answer)) {
			return answer;
		}
		return switch (method.getName()) {
			case "acquire" -> this.standIn.get().acquire(plain(arguments[0]));
			case "acquireAsync" -> this.standIn.get().acquireAsync(plain(arguments[0]));
			case "acquireAll" -> this.standIn.get().acquireAll(allPlain(arguments[0]));
			case "acquireAllAsync" -> this.standIn.get().acquireAllAsync(allPlain(arguments[0]));
			default -> answer;
		};
	}

	/** Mocks that were told nothing give null, or a future of null. */
	private static boolean isEmpty(@Nullable Object answer) {
		return answer == null || (answer instanceof CompletableFuture<?> future && future.isDone()
				&& !future.isCompletedExceptionally() && future.join() == null);
	}

	/** Readers and permits are no matter here. */
	private static LockRequest plain(@Nullable Object asked) {
		LockRequest request = (LockRequest) Objects.requireNonNull(asked);
		return LockRequest.of(request.key(), LockSettings.NONE.withWaitTime(request.settings().waitTime()))
			.withOwner(request.owner());
	}

	private static List<LockRequest> allPlain(@Nullable Object asked) {
		return ((Collection<?>) Objects.requireNonNull(asked)).stream().map(MockedLocks::plain).toList();
	}

	/**
	 * Every lock is free.
	 */
	private static final class FreeStore implements LockStore {

		private final AtomicLong tokens = new AtomicLong(1);

		@Override
		public String name() {
			return "mock";
		}

		@Override
		public CompletionStage<AcquireReply> acquire(AcquireCommand command) {
			return CompletableFuture
				.completedFuture(new AcquireReply.Granted(this.tokens.getAndAdd(command.tokens()), command.tokens()));
		}

		@Override
		public CompletionStage<List<RenewReply>> renew(List<RenewCommand> commands) {
			return CompletableFuture.completedFuture(commands.stream().map((command) -> RenewReply.RENEWED).toList());
		}

		@Override
		public CompletionStage<ReleaseReply> release(ReleaseCommand command) {
			return CompletableFuture.completedFuture(new ReleaseReply.Released(false));
		}

		@Override
		public CompletionStage<ExtendReply> extend(ExtendCommand command) {
			return CompletableFuture
				.completedFuture(new ExtendReply.Extended(this.tokens.getAndAdd(command.tokens()), command.tokens()));
		}

		@Override
		public CompletionStage<Void> abandon(AbandonCommand command) {
			return CompletableFuture.completedFuture(null);
		}

		@Override
		public void close() {
			// There is nothing to close.
		}

	}

}
