package io.distributedlock.spring.audit;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.spring.audit.ClassFiles.Body;
import io.distributedlock.spring.audit.MethodInterpreter.Call;
import io.distributedlock.spring.audit.Value.Expression;
import io.distributedlock.spring.audit.Value.Instance;
import io.distributedlock.spring.audit.Value.Known;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.SpringCalls;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import org.springframework.aop.support.AopUtils;
import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;
import org.springframework.util.ClassUtils;

/**
 * Finds calls through {@code this} to locked methods in the bytecode of a bean's class.
 * <p>
 * The search starts at each entry method with the locks of that method. It follows
 * {@code this} into the methods, lambdas and nested classes of the bean's hierarchy until
 * it reaches a locked method. A method that is not public is an entry only if it is
 * annotated or no other entry reaches it, so a helper inherits the locks of its callers.
 */
final class SelfCalls {

	// Recursion over a property, as in visit(node.parent()), has ever new arguments.
	private static final int MAX_VISITS_OF_METHOD = 16;

	private final Class<?> type;

	private final String internalName;

	private final boolean interfaceProxy;

	private final ClassFiles files;

	private final Set<String> hierarchy;

	private final Map<String, List<LockOperation>> locked;

	private final Set<Body> reached = new HashSet<>();

	private final Set<Method> registered = new HashSet<>();

	private final List<Finding> findings = new ArrayList<>();

	private SelfCalls(AuditedBean bean) {
		this.type = bean.type();
		this.internalName = Type.getInternalName(this.type);
		this.interfaceProxy = bean.instance() instanceof Proxy;
		this.files = new ClassFiles(this.type.getClassLoader());
		this.hierarchy = this.files.hierarchy(this.internalName);
		this.locked = bean.locks()
			.stream()
			.map(MethodLock::operation)
			.collect(Collectors.groupingBy((operation) -> signature(operation.method())));
	}

	static List<Finding> check(AuditedBean bean) {
		// The class behind a declared interface may override its default methods.
		return (bean.locks().isEmpty() || bean.type().isInterface()) ? List.of() : new SelfCalls(bean).search();
	}

	private List<Finding> search() {
		Map<Body, Boolean> candidates = new LinkedHashMap<>();
		for (String owner : this.hierarchy) {
			Set<String> annotated = methods(owner, (method) -> method.getDeclaredAnnotations().length > 0);
			Set<String> onProxy = methods(owner, this::runsOnProxy);
			this.files.methods(owner)
				.values()
				.stream()
				.filter((body) -> mayBeEntry(body) && !onProxy.contains(body.signature()))
				.forEach((body) -> candidates.put(body, body.is(Opcodes.ACC_PUBLIC) || body.isConstructor()
						|| annotated.contains(body.signature()) || this.locked.containsKey(body.signature())));
		}
		candidates.keySet().stream().filter(candidates::get).forEach((body) -> new Entry(body).search());
		for (Body body : candidates.keySet()) {
			if (!this.reached.contains(body) && !body.is(Opcodes.ACC_PRIVATE)) {
				new Entry(body).search();
			}
		}
		return this.findings;
	}

	private boolean mayBeEntry(Body body) {
		if (body.is(Opcodes.ACC_STATIC | Opcodes.ACC_SYNTHETIC) || (body.isDefault() && isOfLibrary(body.owner()))) {
			return false;
		}
		return body.isConstructor() || body.is(Opcodes.ACC_PRIVATE)
				|| body.equals(this.files.resolve(this.internalName, body.signature()));
	}

	// Callback interfaces have default methods, such as andThen, that are rarely called.
	private boolean isOfLibrary(String owner) {
		return owner.startsWith("org/springframework/") && !this.internalName.startsWith("org/springframework/");
	}

	// A class-based proxy inherits a final method, in which 'this' is then the proxy.
	private boolean runsOnProxy(Method method) {
		return Modifier.isFinal(method.getModifiers()) && !this.interfaceProxy && !SpringCalls.isLifecycle(method);
	}

	private Set<String> methods(String owner, Predicate<Method> filter) {
		return Stream.<Class<?>>iterate(this.type, (next) -> next != null, Class::getSuperclass)
			.filter((candidate) -> Type.getInternalName(candidate).equals(owner))
			.flatMap((candidate) -> Arrays.stream(candidate.getDeclaredMethods()))
			.filter(filter)
			.map(SelfCalls::signature)
			.collect(Collectors.toSet());
	}

	private static String signature(Method method) {
		return method.getName() + Type.getMethodDescriptor(method);
	}

	// Kotlin stores the receiver of a function reference in a superclass of its runtime.
	private boolean isOwnCode(String owner) {
		return owner.startsWith("kotlin/jvm/internal/")
				|| this.hierarchy.stream().anyMatch((host) -> owner.equals(host) || owner.startsWith(host + "$"));
	}

	// This is not a finding, which could fail the startup of an existing application.
	private void warnIfRegistered(Body body, Call call, LockOperation lock) {
		boolean collects = call.owner().startsWith("java/util/") && call.name().matches("(put|add).*");
		List<Type> parameters = List.of(Type.getArgumentTypes(call.descriptor()));
		boolean callable = supertypes(this.type)
			.anyMatch((view) -> (collects || parameters.contains(Type.getType(view))) && declares(view, lock.method()));
		if (callable && this.registered.add(lock.method())) {
			LoggerFactory.getLogger(SelfCalls.class)
				.warn("{} passes 'this' to {}. Calls of {} through that reference may bypass the proxy and run without"
						+ " the lock '{}'. Move the annotation to a method of another bean, and call that method.",
						describe(body), call.name().equals("<init>")
								? "new " + ClassUtils.getShortName(call.owner().replace('/', '.')) : call.name(),
						lock.location(), Printable.of(lock.name()));
		}
	}

	// Compares the implementations, because a generic type declares erased parameters.
	private boolean declares(Class<?> view, Method locked) {
		Class<?>[] parameters = AopUtils.getMostSpecificMethod(locked, this.type).getParameterTypes();
		return Stream.concat(Stream.of(view), supertypes(view))
			.flatMap((parent) -> Arrays.stream(parent.getDeclaredMethods()))
			.filter((method) -> method.getName().equals(locked.getName()))
			.anyMatch((method) -> Arrays.equals(parameters,
					AopUtils.getMostSpecificMethod(method, this.type).getParameterTypes()));
	}

	private static Stream<Class<?>> supertypes(Class<?> type) {
		return Stream.<Class<?>>concat(Stream.ofNullable(type.getSuperclass()), Arrays.stream(type.getInterfaces()))
			.filter((parent) -> parent != Object.class)
			.flatMap((parent) -> Stream.concat(Stream.of(parent), supertypes(parent)));
	}

	private static String describe(Body body) {
		String owner = ClassUtils.getShortName(body.owner().replace('/', '.'));
		return Arrays.stream(Type.getArgumentTypes(body.descriptor()))
			.map((parameter) -> ClassUtils.getShortName(parameter.getClassName()))
			.collect(Collectors.joining(", ", (body.isConstructor() ? "new " + owner : owner + "." + body.name()) + "(",
					")"));
	}

	/**
	 * The search from one entry method.
	 */
	private final class Entry {

		private final Body entry;

		private final List<Value> parameters = new ArrayList<>(List.of(Known.BEAN));

		private final List<SymbolicLock> held;

		private final Map<String, Value> fields = new HashMap<>();

		private final Map<Body, Set<List<Object>>> visits = new HashMap<>();

		Entry(Body entry) {
			this.entry = entry;
			Type[] types = Type.getArgumentTypes(entry.descriptor());
			for (int i = 0; i < types.length; i++) {
				this.parameters.addAll(Collections.nCopies(types[i].getSize(), new Expression("#p" + i)));
			}
			this.held = SelfCalls.this.locked.getOrDefault(entry.signature(), List.of())
				.stream()
				.filter((operation) -> !SpringCalls.isLifecycle(operation.method()))
				.map((operation) -> new SymbolicLock(operation, this.parameters))
				.toList();
		}

		void search() {
			visit(this.entry, this.parameters, Set.of());
		}

		/**
		 * Follows the calls of a method.
		 * @param acquired the names that the callers may have passed to a lock template
		 */
		private void visit(Body body, List<Value> slots, Set<String> acquired) {
			Set<List<Object>> earlier = this.visits.computeIfAbsent(body, (same) -> new HashSet<>());
			if (earlier.size() == MAX_VISITS_OF_METHOD || !earlier.add(List.of(slots, acquired))) {
				return;
			}
			SelfCalls.this.reached.add(body);
			MethodInterpreter interpreter = new MethodInterpreter(slots, this.fields);
			body.accept(interpreter);
			Set<String> names = new HashSet<>(acquired);
			if (interpreter.calls().stream().anyMatch((call) -> call.owner().endsWith("LockTemplate"))) {
				names.addAll(interpreter.strings());
			}
			for (Call call : interpreter.calls()) {
				if (call.receiver() == Known.BEAN
						|| (call.slots().stream().anyMatch(Value::reachesBean) && isOwnCode(call.owner()))) {
					follow(call, names);
				}
				else if (this.held.isEmpty() && call.slots().contains(Known.BEAN)
						&& !call.name().matches("(remove|un|dereg).*")) {
					SelfCalls.this.locked.values().forEach((locks) -> warnIfRegistered(body, call, locks.get(0)));
				}
			}
		}

		private void follow(Call call, Set<String> acquired) {
			String signature = call.name() + call.descriptor();
			Body target = target(call, signature);
			List<LockOperation> needed = SelfCalls.this.locked.get(signature);
			boolean ownSuperMethod = call.opcode() == Opcodes.INVOKESPECIAL && call.name().equals(this.entry.name())
					&& !this.held.isEmpty();
			if (call.receiver() == Known.BEAN && needed != null && !ownSuperMethod) {
				needed.stream()
					.filter((operation) -> !acquired.contains(operation.name()))
					.forEach((operation) -> reportUnlessHeld(new SymbolicLock(operation, call.slots()), call));
			}
			else if (target != null && !target.isOfContinuation()) {
				visit(target, call.slots(), acquired);
				if (target.isConstructor() && call.receiver() instanceof Instance instance
						&& instance.type().equals(target.owner())) {
					visitMethodsOf(instance, acquired);
				}
			}
		}

		private @Nullable Body target(Call call, String signature) {
			Body named = SelfCalls.this.files.resolve(call.owner(), signature);
			boolean virtual = (call.opcode() == Opcodes.INVOKEVIRTUAL || call.opcode() == Opcodes.INVOKEINTERFACE)
					&& (named == null || !named.is(Opcodes.ACC_PRIVATE));
			return (virtual && call.receiver() == Known.BEAN)
					? SelfCalls.this.files.resolve(SelfCalls.this.internalName, signature) : named;
		}

		// Whatever receives a nested object may call any of its methods.
		private void visitMethodsOf(Instance instance, Set<String> acquired) {
			for (Body body : SelfCalls.this.files.methods(instance.type()).values()) {
				if (!body.isConstructor() && !body.is(Opcodes.ACC_STATIC | Opcodes.ACC_PRIVATE)) {
					visit(body, List.of(instance), acquired);
				}
			}
		}

		private void reportUnlessHeld(SymbolicLock needed, Call call) {
			List<SymbolicLock> covering = this.held.stream().filter((lock) -> lock.covers(needed)).toList();
			if (covering.stream().anyMatch((lock) -> lock.lastsAsLongAs(needed))) {
				return;
			}
			LockOperation operation = needed.operation();
			String location = operation.location() + " called from " + describe(this.entry);
			String subject = "the call through 'this'" + ((call.line() > 0) ? " in line " + call.line() : "");
			String name = "'" + Printable.of(operation.name()) + "'";
			if (!covering.isEmpty()) {
				SelfCalls.this.findings.add(Finding.warning(location,
						subject + " bypasses the proxy, so the keepFor, keep or minHold of the lock " + name
								+ " has no effect. The caller frees the key earlier.",
						"Set the same attributes on the annotation of the calling method, or inject the bean into itself"
								+ " with @Lazy and call the method on that reference."));
				return;
			}
			boolean sameName = this.held.stream().anyMatch((lock) -> lock.operation().name().equals(operation.name()));
			SelfCalls.this.findings.add(Finding.warning(location,
					subject + " bypasses the proxy and does not acquire the lock " + name + "." + (sameName
							? " The caller holds a lock of that name, but its key, mode or condition may differ." : ""),
					"Inject the bean into itself with @Lazy and call the method on that reference, move the method to"
							+ " another bean, or acquire the lock around the call with LockTemplate.execute and the same settings."
							+ " A fallback must not acquire the lock again, so let it share a private method with the locked one."));
		}

	}

}
