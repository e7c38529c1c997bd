package io.distributedlock.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Repeatable;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import io.distributedlock.LockMode;

import org.springframework.aot.hint.annotation.Reflective;
import org.springframework.core.annotation.AliasFor;

/**
 * Runs a method under a distributed lock: of all callers in the cluster, one at a time
 * runs it for a given key.
 *
 * <pre class="code">
 * &#64;DistributedLock(name = "stock", key = "#productId", ttl = "10s", waitTime = "2s")
 * public Order buy(String productId, String userId) { ... }
 * </pre>
 * <p>
 * On a class, it applies to the unannotated public methods that the class and its
 * subclasses declare. It also works on interfaces, on abstract methods, and as a
 * meta-annotation whose attributes are set with {@link AliasFor @AliasFor}. Calls from
 * within the same object would bypass the proxy, so startup fails if such a call
 * definitely lacks the lock.
 * <p>
 * A method with several annotations acquires all of their locks together, in the same
 * global order as {@link #lockAll}, and waits for the shortest of their wait times,
 * including default ones. The exception is a lock that rejects duplicates: one with a
 * wait time of zero and either {@link #keepFor} or {@link #USER_AND_ARGUMENTS}. It is
 * tried first, and does not limit the wait for the others. An annotation on an overriding
 * method replaces those on the overridden method.
 * <p>
 * With {@code @Scheduled(cron = ...)}, one instance runs each trigger and the others skip
 * it. Other jobs specify {@link #runOn}. A direct call only acquires the lock.
 * <p>
 * A method may also return a {@code CompletableFuture}, a {@code CompletionStage}, a
 * {@code Mono}, a {@code Flux} or another reactive type, or be a suspend function of
 * Kotlin. The lock is then taken without blocking a thread, held until the work is over,
 * also when its caller has lost its patience, and belongs to the call instead of the
 * thread. Other kinds of futures are refused.
 * <p>
 * The lock is taken before, and given back after, a transaction or cache operation that
 * is declared on the same method; security checks come before it. What is written here is
 * checked when the application starts, as far as the declared types allow.
 * <p>
 * Text attributes may hold placeholders such as <code>${stock.ttl}</code>. Durations are
 * written as {@code 10s}, {@code 500ms} or {@code PT1M}; left empty, the configuration
 * decides (<code>distributed-lock.locks.&lt;name&gt;.*</code>, then
 * {@code distributed-lock.*}). An entry for the name in the configuration wins over what
 * is written here.
 */
@Target({ ElementType.METHOD, ElementType.TYPE })
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@Documented
@Reflective
@Repeatable(DistributedLocks.class)
public @interface DistributedLock {

	/**
	 * The {@link #keyGenerator} for double-submit protection. The key is a hash of the
	 * current user, the method and the content of the arguments, without the values that
	 * the server is known to add. A call without a user is rejected. The
	 * {@link #waitTime} is zero unless it is specified.
	 *
	 * <pre>
	 * &#64;DistributedLock(keyGenerator = USER_AND_ARGUMENTS, keepFor = "5s")
	 * </pre>
	 * <p>
	 * The arguments are compared as follows:
	 * <ul>
	 * <li>An application class is compared by all non-transient fields, or by the result
	 * of its converter. It may be nested 100 levels deep. A cyclic reference is an error,
	 * except through {@code @JsonBackReference}.
	 * <li>A field that is not read from JSON ({@code @JsonIgnore},
	 * {@code @JsonIgnoreProperties}, {@code READ_ONLY}) is ignored. On a service method,
	 * this applies even if a controller has set the field. The field is compared if the
	 * client can set it nevertheless, through a form that the method binds or through a
	 * custom input such as {@code @JsonAnySetter}.
	 * <li>The current user is ignored with a {@code LockUserResolver}, and otherwise
	 * contributes at most its name or id. This applies to a controller's
	 * {@code Principal} or {@code Authentication} parameter,
	 * {@code @AuthenticationPrincipal}, {@code @CurrentSecurityContext}, and the
	 * principal in {@code SecurityContextHolder}.
	 * <li>An object with a custom annotation whose name ends with User, Member, Login,
	 * Auth or Principal is compared by its id properties if there is a resolver.
	 * Otherwise, all its fields are compared, as for request and session attributes.
	 * <li>A {@code MultipartFile} is compared by its content and original name, and an
	 * {@code HttpEntity} by its body.
	 * <li>The request, response, session, exchange, model, {@code BindingResult} and maps
	 * of headers are ignored.
	 * <li>Content that can be read only once, such as an {@code InputStream},
	 * {@code Mono} or {@code Part}, fails startup.
	 * </ul>
	 *
	 * @see io.distributedlock.spring.key.LockUserResolver
	 */
	String USER_AND_ARGUMENTS = "distributedLock.userAndArguments";

	/**
	 * Alias for {@link #key}.
	 * @return the parts of the key
	 */
	@AliasFor("key")
	String[] value() default {};

	/**
	 * The parts of the key, which distinguishes one lock of a name from another. Without
	 * parts there is one lock for the whole name. A part is one of the following:
	 * <ul>
	 * <li>A SpEL expression as in {@code @Cacheable}, such as {@code #productId},
	 * {@code #order.getId()} or {@code @tenants.current()}. Its value must have a type
	 * that {@link io.distributedlock.LockKey#of} supports, or a
	 * {@link io.distributedlock.spring.key.LockKeyConverter}.
	 * <li>A template, such as <code>order-#{#id}</code>.
	 * <li>Plain text, such as {@code task:run}, which is a constant. As the first part of
	 * an annotation without a {@link #name}, it is the name of the lock.
	 * </ul>
	 * <p>
	 * Argument values and quoted literals are never evaluated. {@code #result},
	 * {@code #root.caches} and assignments are not available, and
	 * {@code #root.targetClass} alone is the simple name of the class. Numbers,
	 * arithmetic such as {@code 2024-12-1}, booleans, {@code methodName},
	 * {@code method.name}, {@code targetClass} and {@code args} are expressions, not
	 * plain text.
	 * <p>
	 * {@code #params.orderNo} reads a map entry, and fails if it is missing. A property
	 * of the map takes precedence, so write {@code #params['size']} for such an entry. A
	 * projection or selection of a set or map does not depend on the order of its
	 * elements. {@code toLowerCase()} and {@code toUpperCase()} use the root locale, but
	 * the default locale if they are written without parentheses. A Hibernate proxy has
	 * the key of its entity, and is loaded unless that key is the id.
	 * @return the parts of the key
	 */
	@AliasFor("value")
	String[] key() default {};

	/**
	 * The name of a {@link org.springframework.cache.interceptor.KeyGenerator} bean that
	 * creates the key, or {@link #USER_AND_ARGUMENTS}. It cannot be combined with
	 * {@link #key} or {@link #lockAll}.
	 * @return the name of the bean, or empty for none
	 */
	String keyGenerator() default "";

	/**
	 * The keys of several locks that are taken together, all or none, as SpEL expressions
	 * like those of {@link #key}. Each gives the key of one lock; one that gives a
	 * collection or an array gives as many. They are taken in the same order by all
	 * callers, whatever order they are written in, so that calls of such methods cannot
	 * wait for each other, and a key that comes twice is taken once. It does not go with
	 * {@link #key}. A collection that is empty is an error of the call. Use ids as keys,
	 * as in <code>#cart.lines.![sku]</code>, because the key of a whole line would
	 * include its quantity.
	 *
	 * <pre class="code">
	 * &#64;DistributedLock(name = "account", lockAll = { "#from", "#to" })
	 * public void transfer(String from, String to, BigDecimal amount) { ... }
	 * </pre>
	 * @return the expressions, empty for one lock
	 */
	String[] lockAll() default {};

	/**
	 * What the lock protects, the same for all keys, such as {@code stock}. It is shown
	 * in meters and names the lock's entry in the configuration. Methods that protect the
	 * same thing use the same name.
	 * <p>
	 * A key that is probably a mistake is rejected. To accept it unchanged, write the
	 * name as a placeholder that has only a default, as in <code>${:stock}</code>.
	 * @return the name, which is not an expression. If it is empty, the name is a plain
	 * text {@link #key}, or {@code distributed-lock.default-name} for a lock with a key,
	 * or else {@code SimpleClassName.methodName}
	 */
	String name() default "";

	/**
	 * How long the store keeps the lock if this instance dies or is cut off. It does not
	 * limit how long the method may run, unless {@link #renew} is false.
	 * @return the duration, at least 500 ms
	 */
	String ttl() default "";

	/**
	 * How long a call is willing to wait for the lock; {@code 0} is one try.
	 * @return the duration
	 */
	String waitTime() default "";

	/**
	 * Whether the lock is renewed while the method runs. A text, so that it can be left
	 * open or come from a placeholder.
	 * @return {@code true}, {@code false}, or empty to let the configuration decide
	 */
	String renew() default "";

	/**
	 * How long the lock stays taken at least, also when the method ends sooner: for a job
	 * that cannot use {@link #runOn}, so that a second instance does not run again.
	 * @return the duration, counted from acquisition
	 */
	String minHold() default "";

	/**
	 * After this time renewal stops, so that a method that hangs loses the lock. The
	 * method and its transaction continue, so also set read timeouts.
	 * @return the duration, counted from acquisition
	 */
	String maxHold() default "";

	/**
	 * How long the lock stays taken after successful work, so that the same request is
	 * not served twice. A call that fails can be retried immediately. Leave the
	 * {@link #ttl} short then: it is how long nobody can try again if this instance dies
	 * before the work is done.
	 * <p>
	 * With transactions, the key is kept if the changes were committed. The library
	 * observes transactions, but not statements, which leads to these special cases:
	 * <ul>
	 * <li>A rollback frees the key, also through {@code setRollbackOnly()} or to a
	 * savepoint from before the call. A commit with an unknown outcome keeps it.
	 * <li>A second call with the same key in the same transaction is rejected
	 * immediately.
	 * <li>If the caller has read-write transactions of several managers, the method must
	 * declare a new transaction.
	 * <li>A call that throws after statements in auto-commit mode leaves the key free.
	 * <li>A call without {@code @Transactional} that throws an unchecked exception leaves
	 * the key free, even if the caller commits.
	 * <li>A call without {@code @Transactional} that returns normally can keep the key
	 * although the caller rolls back. This happens if the call has suspended that
	 * transaction, or if the thread has used another {@code DataSource} in auto-commit
	 * mode.
	 * </ul>
	 * @return the duration, counted from acquisition
	 */
	String keepFor() default "";

	/**
	 * Whether the callers of all instances acquire the lock in order of arrival. Under
	 * overload, callers of different instances can overtake each other. A fair lock has
	 * less throughput, because each acquisition needs a store command.
	 * @return {@code true}, {@code false}, or empty to let the configuration decide
	 */
	String fair() default "";

	/**
	 * How many calls in the cluster may run at once for a key. A text, so that it can
	 * come from a placeholder.
	 * @return a number, or empty to let the configuration decide; the default is 1
	 */
	String permits() default "";

	/**
	 * Whether calls share the lock with others that read.
	 * @return {@link LockMode#WRITE} to be alone, {@link LockMode#READ} to run together
	 * with other readers of the same name and key
	 */
	LockMode mode() default LockMode.WRITE;

	/**
	 * What a call gets when somebody else holds the lock for longer than it waits.
	 * Without effect for failures that the {@link #fallback} answers.
	 * @return the answer
	 */
	OnFailure onFailure() default OnFailure.THROW;

	/**
	 * The method that is called instead if the lock is not acquired: the name of a method
	 * of the same class, or {@code "@bean.method"}. It has a compatible return type, and
	 * either the parameters of the locked method or none of them. An optional last
	 * parameter receives the exception and selects the failures that it handles:
	 * {@link io.distributedlock.LockNotAcquiredException} or no such parameter for
	 * contention, {@link io.distributedlock.LockStoreException} for an outage, and
	 * {@link io.distributedlock.LockException} for both. It runs without the lock, and is
	 * never called for a lost lock.
	 * @return the method, or empty for none
	 */
	String fallback() default "";

	/**
	 * The message for the end user if another caller holds the lock: a code of the
	 * application's {@code MessageSource}, or the text itself. A code may be written in
	 * braces. The message becomes the
	 * {@linkplain io.distributedlock.LockNotAcquiredException#userMessage user message}
	 * of the exception and the detail of the {@code ProblemDetail} response.
	 * @return the code or text, or empty for none
	 */
	String message() default "";

	/**
	 * What happens to the running method when its lock is lost. Methods whose work goes
	 * on after they have returned cannot be interrupted; those that are reactive or
	 * suspend are cancelled instead.
	 * @return whether the thread is interrupted as well
	 */
	OnLost onLost() default OnLost.THROW;

	/**
	 * A SpEL expression over the same variables as {@link #key}; if it gives false, the
	 * method runs without the lock.
	 * @return the expression, or empty to lock always
	 */
	String condition() default "";

	/**
	 * The store that keeps the lock, if there are several.
	 * @return name of the store, or empty for the default one
	 */
	String store() default "";

	/**
	 * Whether all tenants share this lock. It has an effect only if the application
	 * declares a {@link io.distributedlock.LockTenantResolver}.
	 * @return true if the key is not scoped to the caller's tenant
	 */
	boolean global() default false;

	/**
	 * The instances that run a method with {@code @Scheduled}. A {@code fixedRate} or
	 * {@code fixedDelay} requires this attribute, and so does a cron job with a
	 * {@link #waitTime} above zero, unless {@link #minHold} or {@link #keepFor} is set.
	 * Startup fails if the method has no schedule.
	 *
	 * <pre class="code">
	 * &#64;Scheduled(fixedRateString = "5m")
	 * &#64;DistributedLock(name = "outbox", runOn = RunOn.ONE_INSTANCE)
	 * public void publish() { ... }
	 * </pre>
	 * @return one instance or every instance
	 */
	RunOn runOn() default RunOn.DEFAULT;

}
