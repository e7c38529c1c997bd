package io.distributedlock.spring.job;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

import io.distributedlock.job.JobNames;
import org.jspecify.annotations.Nullable;

import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.config.CronTask;
import org.springframework.scheduling.config.IntervalTask;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.config.Task;
import org.springframework.scheduling.config.TriggerTask;
import org.springframework.scheduling.support.CronTrigger;

/**
 * The jobs of one application context. The scheduler of a registrar is wrapped only when
 * the first job exists.
 */
final class Jobs {

	private final Map<List<String>, Job> jobs = new ConcurrentHashMap<>();

	private final List<ScheduledTaskRegistrar> registrars = new CopyOnWriteArrayList<>();

	private final Supplier<String> application;

	private final BooleanSupplier closing;

	/**
	 * Creates an instance without jobs.
	 * @param application supplies what distinguishes the application from others
	 * @param closing whether the application context is being closed
	 */
	Jobs(Supplier<String> application, BooleanSupplier closing) {
		this.application = application;
		this.closing = closing;
	}

	boolean isClosing() {
		return this.closing.getAsBoolean();
	}

	/**
	 * Adds a job, or a further instance of its bean.
	 * @param job the job
	 * @param target the bean without its proxies
	 * @return whether the job is new
	 */
	boolean add(Job job, Object target) {
		Job known = this.jobs.computeIfAbsent(List.of(job.beanName(), job.location()), (key) -> job);
		known.addTarget(target);
		wrapSchedulers();
		return known == job;
	}

	/**
	 * Adds a registrar whose scheduler has been chosen, and whose tasks have not started.
	 */
	void add(ScheduledTaskRegistrar registrar) {
		this.registrars.add(registrar);
		wrapSchedulers();
	}

	// Both callers write before they get here, so one of them sees a job and a registrar.
	private synchronized void wrapSchedulers() {
		for (ScheduledTaskRegistrar registrar : this.registrars) {
			TaskScheduler scheduler = registrar.getScheduler();
			if (!this.jobs.isEmpty() && scheduler != null && !(scheduler instanceof JobScheduler)) {
				registrar.setTaskScheduler(new JobScheduler(scheduler, this));
			}
		}
	}

	/**
	 * Returns whether Spring now schedules the tasks of a bean as soon as it is created.
	 */
	boolean hasStarted() {
		return !this.registrars.isEmpty();
	}

	List<Job> all() {
		return this.jobs.values()
			.stream()
			.sorted(Comparator.comparing(Job::location).thenComparing(Job::beanName))
			.toList();
	}

	/**
	 * Finds a job whose task is missing, although a task with its schedule exists.
	 */
	Optional<Job> findReplaced(ScheduledTaskRegistrar registrar) {
		List<Task> tasks = new ArrayList<>(registrar.getCronTaskList());
		tasks.addAll(registrar.getFixedRateTaskList());
		tasks.addAll(registrar.getFixedDelayTaskList());
		return onOneInstance().filter((job) -> tasks.stream().noneMatch((task) -> job.isDescribedAs(task.toString())))
			.filter((job) -> tasks.stream().anyMatch((task) -> hasSchedule(job, task)))
			.findFirst();
	}

	private static boolean hasSchedule(Job job, Task task) {
		return switch (task) {
			case CronTask cron -> job.hasExpression(cron.getExpression());
			case IntervalTask fixed ->
				job.hasExpression(new Schedule.Interval(fixed.getIntervalDuration()).expression());
			default -> false;
		};
	}

	private Stream<Job> onOneInstance() {
		return all().stream().filter(Job::runsOnOneInstance);
	}

	/**
	 * Finds a job whose trigger does not reveal its cron expression.
	 */
	Optional<Job> findWithCustomTrigger(List<TriggerTask> tasks) {
		return tasks.stream()
			.filter((task) -> !(task.getTrigger() instanceof CronTrigger))
			.flatMap((task) -> onOneInstance().filter((job) -> job.isDescribedAs(task.toString())))
			.findFirst();
	}

	/**
	 * Returns the method that a task calls, or null if the task is not that of a job.
	 */
	@Nullable Method methodOf(Runnable task) {
		String description = task.toString();
		return this.jobs.values()
			.stream()
			.map((job) -> job.methodOf(description))
			.filter(Objects::nonNull)
			.findFirst()
			.orElse(null);
	}

	Optional<Job> find(String task, Object target, String methodName) {
		return this.jobs.values()
			.stream()
			.filter((job) -> job.isDescribedAs(task) && job.methodName().equals(methodName) && job.hasTarget(target))
			.findFirst();
	}

	/**
	 * Returns what identifies a job in addition to its locks. The name of the application
	 * includes the method only if another job has the same lock and schedule.
	 */
	JobNames namesOf(Job job, String expression) {
		String method = job.beanName() + "." + job.methodName();
		String ofMethod = expression + " " + method;
		boolean ambiguous = this.jobs.values()
			.stream()
			.filter((other) -> other != job && other.runsOnOneInstance())
			.anyMatch((other) -> other.hasExpression(expression) && other.mayHaveLocksOf(job));
		return new JobNames(job.className() + " " + method, ofMethod,
				(ambiguous ? ofMethod : expression) + " in " + this.application.get());
	}

}
