package io.distributedlock.spring.aop;

import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.SubmissionPublisher;
import java.util.function.Function;

import io.distributedlock.LockSettings;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.InvalidDistributedLockException;
import io.distributedlock.spring.OnFailure;
import io.distributedlock.spring.OnLost;
import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.KeyChecks;
import io.distributedlock.spring.lint.KeyNotes;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.ConnectableFlux;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.http.ResponseEntity;
import org.springframework.web.context.request.async.DeferredResult;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;
import org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for what start-up refuses, each with the method, the problem and what to type.
 */
@ExtendWith(OutputCaptureExtension.class)
class InvalidDistributedLockTests {

	private final LockOperationSource source = source(LockSettings.DEFAULTS);

	private static LockOperationSource source(LockSettings defaults) {
		Function<String, LockSettings> byName = (name) -> LockSettings.NONE;
		AspectSettings settings = new AspectSettings(true, defaults, byName, OnActiveTransaction.DEFER, true, null);
		return new LockOperationSource(new LockOperationParser(() -> settings, (text) -> text, () -> null));
	}

	private void audit(Class<?> type) {
		new KeyChecks().check(new Application(List.of(), List.of(this.source.inspect(type))))
			.filter(Finding::fatal)
			.forEach((finding) -> {
				throw TestParser.failure(finding);
			});
	}

	private void assertRefused(Class<?> type, String method, String problem, String action) {
		assertThatExceptionOfType(InvalidDistributedLockException.class).isThrownBy(() -> audit(type))
			.satisfies((ex) -> {
				assertThat(ex.location()).isEqualTo(type.getName() + "." + method);
				assertThat(ex.problem()).contains(problem);
				assertThat(ex.action()).contains(action);
			});
	}

	@Test
	void unknownVariable() {
		assertRefused(UnknownVariable.class, "buy(String)", "uses #prodId, but the method has no such parameter",
				"Use one of #productId.");
	}

	static class UnknownVariable {

		@DistributedLock(key = "#prodId")
		public void buy(String productId) {
		}

	}

	@Test
	void unknownVariableDeepInAnExpression() {
		assertRefused(DeepVariable.class, "buy(List)", "uses #nobody", "#ids");
	}

	static class DeepVariable {

		@DistributedLock(key = "#ids.?[#this == (#nobody ?: 'x')][0]")
		public void buy(List<String> ids) {
		}

	}

	@Test
	void positionThatDoesNotExist() {
		assertRefused(NoSuchPosition.class, "buy(String)", "uses #p1", "#productId");
	}

	static class NoSuchPosition {

		@DistributedLock(key = "#p1")
		public void buy(String productId) {
		}

	}

	@Test
	void variableWithoutParameters() {
		assertRefused(NoParameters.class, "run()", "uses #id", "The method has no parameters");
	}

	static class NoParameters {

		@DistributedLock(key = "#id")
		public void run() {
		}

	}

	@Test
	void variableInTheCondition() {
		assertRefused(UnknownInCondition.class, "buy(String)", "the condition \"#vip\" uses #vip", "#productId");
	}

	static class UnknownInCondition {

		@DistributedLock(condition = "#vip")
		public void buy(String productId) {
		}

	}

	@Test
	void parameterWithoutHash() {
		assertRefused(NoHash.class, "buy(String)", "looks like a parameter", "Write key = \"#productId\"");
	}

	static class NoHash {

		@DistributedLock(key = "productId")
		public void buy(String productId) {
		}

	}

	@Test
	void unknownPropertyOfTheRoot() {
		assertRefused(UnknownRoot.class, "buy(String)", "uses 'caches', which is not a property of #root",
				"#productId");
	}

	static class UnknownRoot {

		@DistributedLock(key = "#root.caches")
		public void buy(String productId) {
		}

	}

	@Test
	void blankKey() {
		assertRefused(BlankKey.class, "buy(String)", "a part of the key is blank", "#id");
	}

	static class BlankKey {

		@DistributedLock(key = { "#id", " " })
		public void buy(String id) {
		}

	}

	@Test
	void syntaxError() {
		assertRefused(SyntaxError.class, "buy(String)", "is not a valid expression", "#name");
	}

	static class SyntaxError {

		@DistributedLock(key = "#id.")
		public void buy(String id) {
		}

	}

	@Test
	void ttlBelowTheMinimum() {
		assertRefused(ShortTtl.class, "buy()", "its settings", "ttl is 100ms, but it must be at least 500ms");
	}

	static class ShortTtl {

		@DistributedLock(ttl = "100ms")
		public void buy() {
		}

	}

	@Test
	void durationWithoutUnit() {
		assertRefused(NoUnit.class, "buy()", "waitTime = \"2\" has no unit", "10s");
	}

	static class NoUnit {

		@DistributedLock(waitTime = "2")
		public void buy() {
		}

	}

	@Test
	void zeroNeedsNoUnit() {
		assertThat(this.source.findAll(ZeroWait.class)).hasSize(1);
	}

	static class ZeroWait {

		@DistributedLock(waitTime = "0")
		public void buy() {
		}

	}

	@Test
	void wordThatIsNoDuration() {
		assertRefused(NoDuration.class, "buy()", "ttl = \"soon\" is not a valid duration", "PT1M");
	}

	static class NoDuration {

		@DistributedLock(ttl = "soon")
		public void buy() {
		}

	}

	@Test
	void wordThatIsNoBoolean() {
		assertRefused(NoBoolean.class, "buy()", "renew = \"maybe\" is neither true nor false", "\"true\"");
	}

	static class NoBoolean {

		@DistributedLock(renew = "maybe")
		public void buy() {
		}

	}

	@Test
	void privateMethod() {
		assertRefused(PrivateMethod.class, "buy()", "the method is private", "Make it a public method");
	}

	static class PrivateMethod {

		@DistributedLock
		private void buy() {
		}

	}

	@Test
	void finalMethod() {
		assertRefused(FinalMethod.class, "buy()", "the method is final", "Make it a public method");
	}

	static class FinalMethod {

		@DistributedLock
		public final void buy() {
		}

	}

	@Test
	void finalMethodOfAnAnnotatedType() {
		assertRefused(FinalInType.class, "buy()", "the method is final", "Make it a public method");
	}

	@DistributedLock(name = "final")
	static class FinalInType {

		public final void buy() {
		}

	}

	@Test
	void staticMethod() {
		assertRefused(StaticMethod.class, "buy()", "the method is static", "Make it a public method");
	}

	static class StaticMethod {

		@DistributedLock
		public static void buy() {
		}

	}

	@Test
	void finalClass() {
		assertRefused(FinalClass.class, "buy()", "the class is final", "Make the class non-final");
	}

	static final class FinalClass {

		@DistributedLock
		public void buy() {
		}

	}

	@Test
	void missingFallback() {
		assertRefused(NoFallback.class, "buy(String, int)", "there is no fallback method 'sorry'",
				"Declare String sorry(String, int)");
	}

	static class NoFallback {

		@DistributedLock(fallback = "sorry")
		public String buy(String id, int count) {
			return id;
		}

	}

	@Test
	void fallbackWithOtherParameters() {
		assertRefused(OtherFallback.class, "buy(String)", "has incompatible parameters or an incompatible return type",
				"Declare String sorry(String)");
	}

	static class OtherFallback {

		@DistributedLock(fallback = "sorry")
		public String buy(String id) {
			return id;
		}

		String sorry(Long id) {
			return "";
		}

	}

	@Test
	void fallbackWithAnotherReturnType() {
		assertRefused(OtherReturn.class, "buy(String)", "has incompatible parameters or an incompatible return type",
				"Declare String sorry(String)");
	}

	static class OtherReturn {

		@DistributedLock(fallback = "sorry")
		public String buy(String id) {
			return id;
		}

		Object sorry(String id) {
			return "";
		}

	}

	@Test
	void fallbackThatIsTheMethodItself() {
		assertRefused(SelfFallback.class, "buy(String)", "has incompatible parameters", "Declare String buy(String)");
	}

	static class SelfFallback {

		@DistributedLock(fallback = "buy")
		public String buy(String id) {
			return id;
		}

	}

	@Test
	void skipOfAPrimitive() {
		assertRefused(PrimitiveSkip.class, "count()", "not possible for the primitive type int",
				"Return Integer or an Optional");
	}

	static class PrimitiveSkip {

		@DistributedLock(onFailure = OnFailure.SKIP)
		public int count() {
			return 1;
		}

	}

	@Test
	void fallbackMakesSkippingAPrimitiveNeedless() {
		assertThat(this.source.findAll(PrimitiveFallback.class)).hasSize(1);
	}

	static class PrimitiveFallback {

		@DistributedLock(onFailure = OnFailure.SKIP, fallback = "none")
		public int count() {
			return 1;
		}

		int none() {
			return 0;
		}

	}

	@Test
	void twoClassesWithOneDefaultName() {
		this.source.findAll(One.Shop.class);
		assertRefused(Two.Shop.class, "buy()",
				"default lock name 'Shop.buy' is also used by a method of " + One.Shop.class.getName(),
				"Set name = \"...\" on both");
	}

	static class One {

		static class Shop {

			@DistributedLock
			public void buy() {
			}

		}

	}

	static class Two {

		static class Shop {

			@DistributedLock
			public void buy() {
			}

		}

	}

	@ParameterizedTest
	@ValueSource(classes = { ReturnsFuture.class, ReturnsFutureOfItsOwn.class, ReturnsConnectable.class,
			ReturnsDeferredResult.class, ReturnsGenericFuture.class, ReturnsSubmissionPublisher.class,
			ReturnsCallable.class, ReturnsEmitter.class, ReturnsStreamingBody.class, ReturnsEntityOfPublisher.class,
			ReturnsPublisherOfEntityOfPublisher.class, ReturnsFutures.class, ReturnsFutureOfFuture.class,
			ReturnsArrayOfFutures.class })
	void methodsThatGoOnAfterTheyReturn(Class<?> type) {
		assertThatExceptionOfType(InvalidDistributedLockException.class).isThrownBy(() -> this.source.findAll(type))
			.satisfies((ex) -> {
				assertThat(ex.problem()).contains("its processing may continue after the method has returned");
				assertThat(ex.action()).containsAnyOf("acquireAsync", "Move the annotation");
			});
	}

	static class ReturnsCallable {

		@DistributedLock
		public Callable<String> buy() {
			return () -> "";
		}

	}

	static class ReturnsEmitter {

		@DistributedLock
		public SseEmitter buy() {
			return new SseEmitter();
		}

	}

	static class ReturnsStreamingBody {

		@DistributedLock
		public ResponseEntity<StreamingResponseBody> buy() {
			return ResponseEntity.ok((out) -> {
			});
		}

	}

	static class ReturnsEntityOfPublisher {

		@DistributedLock
		public ResponseEntity<Flux<String>> buy() {
			return ResponseEntity.ok(Flux.empty());
		}

	}

	static class ReturnsPublisherOfEntityOfPublisher {

		@DistributedLock
		public Mono<ResponseEntity<Flux<String>>> buy() {
			return Mono.empty();
		}

	}

	static class ReturnsFutures {

		@DistributedLock
		public Map<String, List<CompletableFuture<String>>> buy() {
			return Map.of();
		}

	}

	static class ReturnsFutureOfFuture {

		@DistributedLock
		public CompletableFuture<Optional<CompletableFuture<String>>> buy() {
			return new CompletableFuture<>();
		}

	}

	static class ReturnsArrayOfFutures {

		@DistributedLock
		public CompletableFuture<?>[] buy() {
			return new CompletableFuture<?>[0];
		}

	}

	@Test
	void whatIsCarriedMayBeGenericAsLongAsItsWorkIsOver() {
		assertThat(this.source.findAll(ReturnsEntities.class)).hasSize(3);
	}

	static class ReturnsEntities {

		@DistributedLock(name = "stock")
		public Mono<ResponseEntity<List<String>>> mono() {
			return Mono.empty();
		}

		@DistributedLock(name = "stock")
		public Map<String, Function<String, Mono<String>>> functions() {
			return Map.of();
		}

		@DistributedLock(name = "stock")
		public <T extends List<T>> T boundedByItself(T value) {
			return value;
		}

	}

	static class ReturnsFuture {

		@DistributedLock
		public Future<String> buy() {
			return new CompletableFuture<>();
		}

	}

	static class ReturnsFutureOfItsOwn {

		@DistributedLock
		public Promise buy() {
			return new Promise();
		}

	}

	static class Promise extends CompletableFuture<String> {

	}

	@Test
	void interruptOfAMethodThatReturnsAFuture() {
		assertRefused(InterruptsFuture.class, "buy()", "onLost = INTERRUPT is not supported for an asynchronous method",
				"Remove onLost");
	}

	static class InterruptsFuture {

		@DistributedLock(name = "stock", onLost = OnLost.INTERRUPT)
		public CompletableFuture<String> buy() {
			return new CompletableFuture<>();
		}

	}

	static class ReturnsConnectable {

		@DistributedLock
		public ConnectableFlux<String> buy() {
			return Flux.<String>empty().publish();
		}

	}

	static class ReturnsDeferredResult {

		@DistributedLock
		public DeferredResult<String> buy() {
			return new DeferredResult<>();
		}

	}

	static class ReturnsGenericFuture implements Callable<Future<String>> {

		@Override
		@DistributedLock
		public Future<String> call() {
			return new CompletableFuture<>();
		}

	}

	static class ReturnsSubmissionPublisher {

		@DistributedLock
		public SubmissionPublisher<String> buy() {
			return new SubmissionPublisher<>();
		}

	}

	@Test
	void unusableName() {
		assertRefused(LongName.class, "buy()", "the lock name is invalid", "at most 128 are allowed");
	}

	static class LongName {

		@DistributedLock(name = "0123456789012345678901234567890123456789012345678901234567890123456789"
				+ "0123456789012345678901234567890123456789012345678901234567890123456789")
		public void buy() {
		}

	}

	@Test
	void amountsAreToldToBeTwoLocksIfTheirZerosDiffer() {
		assertThat(this.source.findAll(Amounts.class)).hasSize(2)
			.flatMap((lock) -> KeyNotes.of(lock.operation()).warnings())
			.singleElement()
			.satisfies((warning) -> assertThat(warning.problem() + warning.action())
				.contains("42 and 42.00 are different", "key = \"#amount.stripTrailingZeros().toPlainString()\""));
	}

	static class Amounts {

		@DistributedLock(key = "#amount")
		public void pay(BigDecimal amount) {
		}

		@DistributedLock(key = "#id")
		public void count(long id, BigDecimal amount) {
		}

	}

}
