package io.distributedlock.spring.job;

import java.lang.ref.WeakReference;
import java.lang.reflect.Method;
import java.time.Instant;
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
import io.distributedlock.spring.expression.LockExpression;
import io.distributedlock.spring.method.LockOperation;
import org.jspecify.annotations.Nullable;

import org.springframework.scheduling.support.ScheduledMethodRunnable;
import org.springframework.util.ClassUtils;

/**
 * A method of a bean whose cron triggers run on one instance.
 */
public final class Job {

	private final String beanName;

	private final List<LockOperation> locks;

	private final Set<String> expressions;

	private final Set<String> tasks;

	private final boolean localDuringOutage;

	// A scoped or prototype bean has several instances.
	private final Queue<WeakReference<Object>> targets = new ConcurrentLinkedQueue<>();

	/** The object that has requested these locks for the latest trigger. */
	private final Map<List<LockKey>, Request> requests = new ConcurrentHashMap<>();

	private final AtomicReference<Activity> activity = new AtomicReference<>(new Activity(null, null));

	/**
	 * Creates a job.
	 * @param beanName the name of the bean
	 * @param type the class of the bean
	 * @param locks the annotations of the method
	 * @param schedules its cron schedules
	 * @param localDuringOutage whether its locks are configured with
	 * {@code on-outage=local}
	 */
	public Job(String beanName, Class<?> type, List<LockOperation> locks, List<CronSchedule> schedules,
			boolean localDuringOutage) {
		this.beanName = beanName;
		this.locks = locks;
		this.expressions = schedules.stream().map((schedule) -> schedule.cron().toString()).collect(Collectors.toSet());
		this.tasks = describeTasks(type, locks.get(0).method());
		this.localDuringOutage = localDuringOutage;
	}

	// Spring hides the method of a task, but passes on its description. With an interface
	// proxy, that is the method of the interface.
	private static Set<String> describeTasks(Class<?> type, Method method) {
		Stream<Method> declarations = ClassUtils.getAllInterfacesForClassAsSet(type)
			.stream()
			.flatMap((each) -> Stream
				.ofNullable(ClassUtils.getMethodIfAvailable(each, method.getName(), new Class<?>[0])));
		return Stream.concat(Stream.of(method), declarations)
			.map((declaration) -> new ScheduledMethodRunnable(type, declaration).toString())
			.collect(Collectors.toSet());
	}

	public String beanName() {
		return this.beanName;
	}

	/**
	 * Returns the class and the method, for messages.
	 */
	public String location() {
		return this.locks.get(0).location();
	}

	public Activity activity() {
		return Objects.requireNonNull(this.activity.get());
	}

	String methodName() {
		return this.locks.get(0).method().getName();
	}

	boolean isLocalDuringOutage() {
		return this.localDuringOutage;
	}

	boolean hasExpression(String expression) {
		return this.expressions.contains(expression);
	}

	boolean isDescribedAs(String task) {
		return this.tasks.contains(task);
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
	void requireOnlyObject(Object target, List<LockKey> keys, Instant trigger) {
		this.requests.values().removeIf((request) -> !request.trigger().equals(trigger));
		Request first = this.requests.putIfAbsent(keys, new Request(trigger, new WeakReference<>(target)));
		if (first != null && first.trigger().equals(trigger) && !first.target().refersTo(target)) {
			throw new IllegalStateException(location() + " was not run for the trigger of " + trigger
					+ ", because several objects of the bean '" + this.beanName + "' have the lock '"
					+ keys.get(0).toDisplayString() + "'. Give each object a different key, as in"
					+ " key = \"#root.target.region\". If every instance should run them all, set waitTime = \"3s\".");
		}
	}

	void recordTrigger(Instant trigger) {
		this.activity.updateAndGet((before) -> new Activity(trigger, before.latestRun()));
	}

	void recordRun(Instant trigger) {
		this.activity.updateAndGet((before) -> new Activity(before.latestTrigger(), trigger));
	}

	private record Request(Instant trigger, WeakReference<Object> target) {
	}

	/**
	 * What this instance has done for a job since it started.
	 *
	 * @param latestTrigger the latest trigger that its scheduler has fired
	 * @param latestRun the latest trigger that it has run
	 */
	public record Activity(@Nullable Instant latestTrigger, @Nullable Instant latestRun) {
	}

}
