package io.distributedlock.spring.job;

import java.lang.ref.WeakReference;
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.job.JobRetry;
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.method.LockOperation;
import org.jspecify.annotations.Nullable;

import org.springframework.scheduling.support.ScheduledMethodRunnable;
import org.springframework.util.ClassUtils;

/**
 * A method of a bean that runs on one instance, or on every instance in turn.
 */
public final class Job {

	private final String beanName;

	private final String className;

	private final ScheduledMethod method;

	private final boolean oneInstance;

	private final List<LockOperation> locks;

	private final Set<String> expressions;

	private final Map<String, Method> tasks;

	private final boolean localDuringOutage;

	// A scoped or prototype bean has several instances.
	private final Queue<WeakReference<Object>> targets = new ConcurrentLinkedQueue<>();

	/** The object that has requested these locks for the latest trigger. */
	private final Map<List<LockKey>, Request> requests = new ConcurrentHashMap<>();

	private final AtomicReference<Activity> activity = new AtomicReference<>(new Activity(null, null, null));

	/**
	 * Creates a job.
	 * @param beanName the name of the bean
	 * @param type the class of the bean
	 * @param method the annotations and schedules of the method
	 * @param localDuringOutage whether its locks are configured with
	 * {@code on-outage=local}
	 */
	Job(String beanName, Class<?> type, ScheduledMethod method, boolean localDuringOutage) {
		this.beanName = beanName;
		this.className = type.getName();
		this.method = method;
		this.oneInstance = method.rule() == ScheduledMethod.Rule.ONE_INSTANCE;
		this.locks = method.operations();
		this.expressions = method.schedules().stream().map(Schedule::expression).collect(Collectors.toSet());
		this.tasks = describeTasks(type, this.locks.getFirst().method());
		this.localDuringOutage = localDuringOutage;
	}

	// Spring hides the method of a task, but passes on its description. That can be the
	// method of an interface, or the bridge to a method of a package-private superclass.
	private static Map<String, Method> describeTasks(Class<?> type, Method method) {
		Stream<Method> ofInterfaces = ClassUtils.getAllInterfacesForClassAsSet(type)
			.stream()
			.flatMap((each) -> Stream
				.ofNullable(ClassUtils.getMethodIfAvailable(each, method.getName(), new Class<?>[0])));
		Map<String, Method> tasks = new HashMap<>();
		Stream.concat(Stream.of(method, ClassUtils.getMostSpecificMethod(method, type)), ofInterfaces)
			.forEach(
					(declaration) -> tasks.put(new ScheduledMethodRunnable(type, declaration).toString(), declaration));
		return tasks;
	}

	public String beanName() {
		return this.beanName;
	}

	/**
	 * Returns the class and the method, for messages.
	 */
	public String location() {
		return this.method.location();
	}

	public Activity activity() {
		return Objects.requireNonNull(this.activity.get());
	}

	String className() {
		return this.className;
	}

	String methodName() {
		return this.locks.getFirst().method().getName();
	}

	boolean isLocalDuringOutage() {
		return this.localDuringOutage;
	}

	boolean runsOnOneInstance() {
		return this.oneInstance;
	}

	/**
	 * Returns how long a trigger is retried during an outage.
	 */
	Duration outageLimit(Duration interval) {
		return this.localDuringOutage ? this.method.waitTime() : JobRetry.outageLimit(interval);
	}

	/**
	 * Returns how long a trigger waits for a run that outlasts its interval.
	 */
	Duration waitForPreviousRun() {
		return this.method.hasExplicitWaitTime() ? this.method.waitTime() : Duration.ZERO;
	}

	/**
	 * Returns how long an instance repeats its wait while the others have their turns.
	 */
	Duration turnLimit(Duration interval) {
		return this.method.hasExplicitWaitTime() ? Duration.ZERO
				: Collections.min(List.of(interval, this.method.maxHold()));
	}

	boolean hasExpression(String expression) {
		return this.expressions.contains(expression);
	}

	boolean isDescribedAs(String task) {
		return this.tasks.containsKey(task);
	}

	@Nullable Method methodOf(String task) {
		return this.tasks.get(task);
	}

	void addTarget(Object target) {
		this.targets.removeIf((reference) -> reference.refersTo(null));
		if (!hasTarget(target)) {
			this.targets.add(new WeakReference<>(target));
		}
	}

	boolean hasTarget(Object target) {
		return this.targets.stream().anyMatch((reference) -> reference.refersTo(target));
	}

	/**
	 * Returns false only if the two jobs certainly acquire different locks.
	 */
	boolean mayHaveLocksOf(Job other) {
		return mayBeCoveredBy(other) && other.mayBeCoveredBy(this);
	}

	private boolean mayBeCoveredBy(Job other) {
		return this.locks.stream()
			.filter((lock) -> lock.condition() == null)
			.allMatch((lock) -> other.locks.stream().anyMatch((each) -> mayBeEqual(lock, each)));
	}

	private static boolean mayBeEqual(LockOperation one, LockOperation other) {
		List<String> key = literalKey(one);
		List<String> otherKey = literalKey(other);
		return one.name().equals(other.name()) && (key == null || otherKey == null || key.equals(otherKey));
	}

	private static @Nullable List<String> literalKey(LockOperation lock) {
		List<String> parts = lock.key()
			.stream()
			.map(LockExpression::analysis)
			.map((analysis) -> Objects.toString(analysis.source(), ""))
			.toList();
		return (lock.lockAll().isEmpty() && parts.stream().allMatch((part) -> part.matches("'[^':]*'"))) ? parts : null;
	}

	/**
	 * Objects with one bean name have no identity that is equal on all instances, so the
	 * second one would silently be skipped.
	 */
	void requireOnlyObject(Object target, List<LockKey> keys, Firing firing) {
		Firing.Due due = firing.due();
		// Each object has its own ticks, so only their intervals can be compared.
		long millis = due.time().toEpochMilli();
		long trigger = (firing instanceof Firing.Cron) ? millis : millis / Math.max(1, due.interval().toMillis());
		this.requests.values().removeIf((request) -> request.trigger() != trigger);
		Request first = this.requests.putIfAbsent(keys, new Request(trigger, new WeakReference<>(target)));
		if (first != null && first.trigger() == trigger && !first.target().refersTo(target)) {
			throw new IllegalStateException(location() + " was not run for the trigger of " + due.time()
					+ ", because several objects of the bean '" + this.beanName + "' have the lock '"
					+ keys.getFirst().toDisplayString() + "'. Give each object a different key, as in"
					+ " key = \"#root.target.region\". If every instance should run them all,"
					+ " set runOn = RunOn.EVERY_INSTANCE.");
		}
	}

	void record(Instant trigger, JobOutcome outcome) {
		this.activity.updateAndGet((before) -> before.with(trigger, outcome));
	}

	private record Request(long trigger, WeakReference<Object> target) {
	}

	/**
	 * What this instance has done for a job since it started.
	 *
	 * @param latestTrigger the latest trigger that it has handled
	 * @param outcome what it has done with that trigger
	 * @param latestRun the latest trigger that it has run
	 */
	public record Activity(@Nullable Instant latestTrigger, @Nullable JobOutcome outcome, @Nullable Instant latestRun) {

		private Activity with(Instant trigger, JobOutcome outcome) {
			Instant run = (outcome == JobOutcome.RAN_HERE) ? trigger : this.latestRun;
			// A long run can fail after later triggers were skipped.
			boolean outdated = outcome == JobOutcome.FAILED && this.latestTrigger != null
					&& trigger.isBefore(this.latestTrigger);
			// Two schedules of a method can share a trigger.
			boolean duplicate = outcome == JobOutcome.RAN_ELSEWHERE && trigger.equals(run);
			return (outdated || duplicate) ? this : new Activity(trigger, outcome, run);
		}

	}

}
