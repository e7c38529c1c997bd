package io.distributedlock.spring.job;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.config.CronTask;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.config.TriggerTask;
import org.springframework.scheduling.support.CronTrigger;

/**
 * The jobs of one application context that run once per trigger. The scheduler of a
 * registrar is wrapped only when the first such job exists.
 */
public final class Jobs {

	private final Map<List<String>, Job> jobs = new ConcurrentHashMap<>();

	private final List<ScheduledTaskRegistrar> registrars = new CopyOnWriteArrayList<>();

	private final Supplier<String> application;

	/**
	 * Creates an instance without jobs.
	 * @param application supplies what distinguishes the application from others
	 */
	public Jobs(Supplier<String> application) {
		this.application = application;
	}

	/**
	 * Adds a job, or a further instance of its bean.
	 * @param job the job
	 * @param target the bean without its proxies
	 * @return whether the job is new
	 */
	public boolean add(Job job, Object target) {
		Job known = this.jobs.computeIfAbsent(List.of(job.beanName(), job.location()), (key) -> job);
		known.addTarget(target);
		wrapSchedulers();
		return known == job;
	}

	/**
	 * Adds a registrar whose scheduler has been chosen, and whose tasks have not started.
	 */
	public void add(ScheduledTaskRegistrar registrar) {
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
	public boolean hasStarted() {
		return !this.registrars.isEmpty();
	}

	public List<Job> all() {
		return this.jobs.values()
			.stream()
			.sorted(Comparator.comparing(Job::location).thenComparing(Job::beanName))
			.toList();
	}

	/**
	 * Finds a job whose task is missing, although a task with its schedule exists.
	 */
	public Optional<Job> findReplaced(List<CronTask> tasks) {
		return all().stream()
			.filter((job) -> tasks.stream().noneMatch((task) -> job.isDescribedAs(task.toString())))
			.filter((job) -> tasks.stream().anyMatch((task) -> job.hasExpression(task.getExpression())))
			.findFirst();
	}

	/**
	 * Finds a job whose trigger does not reveal its cron expression.
	 */
	public Optional<Job> findWithCustomTrigger(List<TriggerTask> tasks) {
		return tasks.stream()
			.filter((task) -> !(task.getTrigger() instanceof CronTrigger))
			.flatMap((task) -> all().stream().filter((job) -> job.isDescribedAs(task.toString())))
			.findFirst();
	}

	boolean hasTask(String task) {
		return this.jobs.values().stream().anyMatch((job) -> job.isDescribedAs(task));
	}

	Optional<Job> find(String task, Object target, String methodName) {
		return this.jobs.values()
			.stream()
			.filter((job) -> job.isDescribedAs(task) && job.methodName().equals(methodName) && job.hasTarget(target))
			.findFirst();
	}

	/**
	 * Returns what identifies a job in addition to its locks. The first name is equal on
	 * instances that have different sets of jobs. The second name survives the renaming
	 * of the bean or method, so it applies only if no other job has the same lock and
	 * schedule.
	 */
	List<String> identify(Job job, String expression) {
		String byMethod = expression + " " + job.beanName() + "." + job.methodName();
		boolean ambiguous = this.jobs.values()
			.stream()
			.anyMatch((other) -> other != job && other.hasExpression(expression) && other.mayHaveLocksOf(job));
		return ambiguous ? List.of(byMethod) : List.of(byMethod, expression + " in " + this.application.get());
	}

}
