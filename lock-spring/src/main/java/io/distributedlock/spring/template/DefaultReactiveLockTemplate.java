package io.distributedlock.spring.template;

import java.util.Collection;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.MultiLease;
import io.distributedlock.policy.BatchLimit;
import io.distributedlock.policy.ConfiguredSettings;
import io.distributedlock.spring.ReactiveLockTemplate;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.async.CallerTenant;
import io.distributedlock.spring.async.CallerTenant.Propagation;
import io.distributedlock.spring.held.HeldLocks;
import io.distributedlock.spring.reactive.ReactiveSection;
import io.distributedlock.spring.reactive.SubscriberTenant;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import io.distributedlock.spring.transaction.TransactionRule;
import io.distributedlock.spring.transaction.TransactionRule.ReactiveCall;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * A {@link ReactiveLockTemplate} over a {@link LockTemplate}.
 */
public final class DefaultReactiveLockTemplate implements ReactiveLockTemplate {

	private final LockTemplate locks;

	private final ConfiguredSettings settings;

	private final TransactionRule transactions;

	/**
	 * Makes a template.
	 * @param locks takes the locks
	 * @param settings tells which locks are kept where the request leaves it open
	 */
	public DefaultReactiveLockTemplate(LockTemplate locks, AspectSettings settings) {
		this.locks = locks;
		this.settings = settings.configured();
		this.transactions = TransactionRule.create(settings.onActiveTransaction() == OnActiveTransaction.REJECT,
				settings.forgetEarlierReads(), null);
	}

	@Override
	public Mono<Lease> acquire(LockRequest request) {
		return hold(List.of(request), this::begin).map(DefaultReactiveLockTemplate::lease);
	}

	@Override
	public <T> Mono<T> execute(LockRequest request, Function<Lease, ? extends Mono<T>> work) {
		return one(List.of(request.asWork()), this::begin, (held) -> work.apply(lease(held)));
	}

	@Override
	public <T> Flux<T> executeMany(LockRequest request, Function<Lease, ? extends Publisher<T>> work) {
		return many(List.of(request.asWork()), this::begin, (held) -> work.apply(lease(held)));
	}

	@Override
	public Mono<MultiLease> acquireAll(Collection<LockRequest> requests) {
		return hold(atLeastOne(requests), this::beginAll).map(DefaultReactiveLockTemplate::leases);
	}

	@Override
	public <T> Mono<T> executeAll(Collection<LockRequest> requests, Function<MultiLease, ? extends Mono<T>> work) {
		return one(ofWork(requests), this::beginAll, (held) -> work.apply(leases(held)));
	}

	@Override
	public <T> Flux<T> executeAllMany(Collection<LockRequest> requests,
			Function<MultiLease, ? extends Publisher<T>> work) {
		return many(ofWork(requests), this::beginAll, (held) -> work.apply(leases(held)));
	}

	private Mono<HeldLocks> hold(List<LockRequest> requests,
			BiFunction<List<LockRequest>, ContextView, ReactiveSection> begin) {
		return Mono.deferContextual((context) -> SubscriberTenant.one(this.locks, requests,
				(scoped, tenant) -> begin.apply(scoped, context).heldForGood()));
	}

	private <T> Mono<T> one(List<LockRequest> requests,
			BiFunction<List<LockRequest>, ContextView, ReactiveSection> begin, Function<HeldLocks, Publisher<T>> work) {
		return Mono.deferContextual((context) -> SubscriberTenant.one(this.locks, requests,
				(scoped, tenant) -> ReactiveSection.<T>one(() -> begin.apply(scoped, context),
						(section, held) -> run(section, held, tenant, work), Mono::error)));
	}

	private <T> Flux<T> many(List<LockRequest> requests,
			BiFunction<List<LockRequest>, ContextView, ReactiveSection> begin, Function<HeldLocks, Publisher<T>> work) {
		return Flux.deferContextual((context) -> SubscriberTenant.many(this.locks, requests,
				(scoped, tenant) -> ReactiveSection.<T>many(() -> begin.apply(scoped, context),
						(section, held) -> run(section, held, tenant, work), Mono::error)));
	}

	private static <T> Publisher<T> run(ReactiveSection section, HeldLocks held, CallerTenant tenant,
			Function<HeldLocks, Publisher<T>> work) {
		SubscriberTenant.require(tenant, "The callback of ReactiveLockTemplate", Propagation.REACTOR, held);
		return section.bound(() -> work.apply(held));
	}

	private static List<LockRequest> atLeastOne(Collection<LockRequest> requests) {
		BatchLimit.check(requests, LockRequest::key, () -> requests.iterator().next().key().name());
		List<LockRequest> asked = List.copyOf(requests);
		if (asked.isEmpty()) {
			throw new IllegalArgumentException("There are no lock requests. Pass at least one request.");
		}
		return asked;
	}

	private static List<LockRequest> ofWork(Collection<LockRequest> requests) {
		return atLeastOne(requests).stream().map(LockRequest::asWork).toList();
	}

	private static Lease lease(HeldLocks held) {
		return held.leases().get(0);
	}

	private static MultiLease leases(HeldLocks held) {
		return ((HeldLocks.Several) held).all();
	}

	private ReactiveSection begin(List<LockRequest> requests, ContextView context) {
		checkTransaction(requests, context);
		LockRequest request = requests.get(0);
		return ReactiveSection.begin(this.locks, request, keeps(request) ? HeldLocks::keepIfHeld : (held, failed) -> {
		}, context, request.key().name());
	}

	private ReactiveSection beginAll(List<LockRequest> requests, ContextView context) {
		checkTransaction(requests, context);
		List<LockRequest> kept = requests.stream().filter(this::keeps).toList();
		return ReactiveSection.beginAll(this.locks, requests, (held, failed) -> keep(held, kept, failed), context,
				requests.get(0).key().name());
	}

	private void checkTransaction(List<LockRequest> requests, ContextView context) {
		ReactiveSection.checkTransaction(this.transactions,
				new ReactiveCall("ReactiveLockTemplate", null, null, requests), context);
	}

	private static void keep(HeldLocks held, List<LockRequest> kept, boolean failed) {
		if (held.isHeld()) {
			held.leasesOf(kept).forEach((lease) -> new HeldLocks.One(lease).keepIfHeld(failed));
		}
	}

	private boolean keeps(LockRequest request) {
		return this.settings.ofRequest(request).keepFor() != null;
	}

}
