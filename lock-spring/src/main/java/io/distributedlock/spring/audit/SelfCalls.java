package io.distributedlock.spring.audit;

import java.lang.classfile.ClassFile;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import io.distributedlock.spring.audit.ClassFiles.Body;
import io.distributedlock.spring.audit.MethodInterpreter.Call;
import io.distributedlock.spring.audit.Value.Expression;
import io.distributedlock.spring.audit.Value.Instance;
import io.distributedlock.spring.audit.Value.Known;
import io.distributedlock.spring.job.MethodLock;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.SpringCalls;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;

/**
 * Finds calls through {@code this} to locked methods in the bytecode of a bean's class.
 * <p>
 * The search starts at each entry method with the locks of that method. It follows
 * {@code this} into the methods, lambdas and nested classes of the bean's hierarchy until
 * it reaches a locked method. A method that is not public is an entry only if it is
 * annotated or no other entry reaches it, so a helper inherits the locks of its callers.
 * <p>
 * A call without the lock is an error, unless the code permits a correct reading. It is
 * then a warning.
 */
final class SelfCalls {

	// Recursion over a property, as in visit(node.parent()), has ever new arguments.
	private static final int MAX_VISITS_OF_METHOD = 16;

	private final AuditedBean bean;

	private final BeanMethods methods;

	private final String internalName;

	private final boolean interfaceProxy;

	private final ClassFiles files;

	private final Set<String> hierarchy;

	private final Map<String, List<MethodLock>> locked;

	// The names of the locks for which a method is the fallback.
	private final Map<String, Set<String>> fallbacks = new HashMap<>();

	// The reached methods, with the names of the locks under which others call them.
	private final Map<Body, Set<String>> calledUnder = new HashMap<>();

	private final List<Entry> entries = new ArrayList<>();

	private final Set<Method> registered = new HashSet<>();

	private final List<Finding> findings = new ArrayList<>();

	private SelfCalls(AuditedBean bean) {
		this.bean = bean;
		this.methods = new BeanMethods(bean.type());
		this.internalName = ClassFiles.internalName(bean.type());
		this.interfaceProxy = bean.instance() instanceof Proxy;
		this.files = new ClassFiles(bean.type().getClassLoader());
		this.hierarchy = this.files.hierarchy(this.internalName);
		this.locked = bean.locks()
			.stream()
			.collect(Collectors.groupingBy((lock) -> BeanMethods.signature(lock.operation().method())));
		for (MethodLock lock : bean.locks()) {
			for (Method fallback : lock.operation().fallback().ofSameBean().toList()) {
				this.fallbacks.computeIfAbsent(BeanMethods.signature(fallback), (same) -> new HashSet<>())
					.add(lock.operation().name());
			}
		}
	}

	static List<Finding> check(AuditedBean bean) {
		// The class behind a declared interface may override its default methods.
		return (bean.locks().isEmpty() || bean.type().isInterface()) ? List.of() : new SelfCalls(bean).search();
	}

	private List<Finding> search() {
		Map<Body, Boolean> candidates = new LinkedHashMap<>();
		for (String owner : this.hierarchy) {
			this.files.methods(owner)
				.values()
				.stream()
				.filter((body) -> mayBeEntry(body) && !runsOnProxy(body))
				.forEach((body) -> candidates.put(body, isAlwaysEntry(body)));
		}
		candidates.keySet().stream().filter(candidates::get).forEach((body) -> new Entry(body).search());
		for (Body body : candidates.keySet()) {
			if (!this.calledUnder.containsKey(body) && !body.is(ClassFile.ACC_PRIVATE)) {
				new Entry(body).search();
			}
		}
		// The severity depends on the searches from all entries.
		this.entries.forEach(Entry::report);
		return this.findings;
	}

	private boolean isAlwaysEntry(Body body) {
		Method method = this.methods.find(body);
		return body.is(ClassFile.ACC_PUBLIC) || body.isConstructor() || this.locked.containsKey(body.signature())
				|| this.fallbacks.containsKey(body.signature())
				|| (method != null && method.getDeclaredAnnotations().length > 0);
	}

	private boolean mayBeEntry(Body body) {
		if (body.is(ClassFile.ACC_STATIC | ClassFile.ACC_SYNTHETIC)
				|| (body.isDefault() && isOfLibrary(body.owner()))) {
			return false;
		}
		return body.isConstructor() || body.is(ClassFile.ACC_PRIVATE)
				|| body.equals(this.files.resolve(this.internalName, body.signature()));
	}

	// Callback interfaces have default methods, such as andThen, that are rarely called.
	private boolean isOfLibrary(String owner) {
		return owner.startsWith("org/springframework/") && !this.internalName.startsWith("org/springframework/");
	}

	// A class-based proxy inherits a final method, in which 'this' is then the proxy.
	private boolean runsOnProxy(Body body) {
		Method method = body.is(ClassFile.ACC_FINAL) ? this.methods.find(body) : null;
		return method != null && !this.interfaceProxy && !SpringCalls.isLifecycle(method)
				&& !this.fallbacks.containsKey(body.signature());
	}

	// Kotlin stores the receiver of a function reference in a superclass of its runtime.
	private boolean isOwnCode(String owner) {
		return owner.startsWith("kotlin/jvm/internal/")
				|| this.hierarchy.stream().anyMatch((host) -> owner.equals(host) || owner.startsWith(host + "$"));
	}

	// The receiver of the reference may never call the method.
	private void warnIfRegistered(Body body, Call call, LockOperation lock) {
		boolean collects = call.owner().startsWith("java/util/") && call.name().matches("(put|add).*");
		List<ClassDesc> parameters = MethodTypeDesc.ofDescriptor(call.descriptor()).parameterList();
		boolean callable = this.methods.supertypesWith(lock.method())
			.anyMatch((view) -> collects || parameters.contains(ClassDesc.of(view.getName())));
		if (callable && this.registered.add(lock.method())) {
			String receiver = call.name().equals("<init>")
					? "new " + ClassUtils.getShortName(call.owner().replace('/', '.')) : call.name();
			this.findings.add(Finding.warning(lock.location(),
					describe(body) + " passes 'this' to " + receiver + ". Calls through that reference may bypass"
							+ " the proxy and run without the lock '" + Printable.of(lock.name()) + "'.",
					"Move the annotation to a method of another bean, and call that method."));
		}
	}

	private static String describe(Body body) {
		String owner = ClassUtils.getShortName(body.owner().replace('/', '.'));
		return body.type()
			.parameterList()
			.stream()
			.map((parameter) -> parameter.displayName().replace('$', '.'))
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

		private final List<BypassedLock> bypassed = new ArrayList<>();

		private LocksInCode inCode = LocksInCode.NONE;

		Entry(Body entry) {
			this.entry = entry;
			for (int i = 0; i < entry.type().parameterCount(); i++) {
				int size = TypeKind.from(entry.type().parameterType(i)).slotSize();
				this.parameters.addAll(Collections.nCopies(size, new Expression("#p" + i)));
			}
			this.held = SelfCalls.this.locked.getOrDefault(entry.signature(), List.of())
				.stream()
				.map(MethodLock::operation)
				.filter((operation) -> !SpringCalls.isLifecycle(operation.method()))
				.map((operation) -> new SymbolicLock(operation, this.parameters))
				.toList();
		}

		void search() {
			SelfCalls.this.entries.add(this);
			visit(this.entry, this.parameters, Set.of());
		}

		/**
		 * Follows the calls of a method.
		 * @param acquired the names that the callers may have acquired or asserted in
		 * code
		 */
		private void visit(Body body, List<Value> slots, Set<String> acquired) {
			Set<List<Object>> earlier = this.visits.computeIfAbsent(body, (same) -> new HashSet<>());
			if (earlier.size() == MAX_VISITS_OF_METHOD || !earlier.add(List.of(slots, acquired))) {
				return;
			}
			MethodInterpreter interpreter = new MethodInterpreter(slots, this.fields);
			interpreter.run(body);
			Set<String> under = SelfCalls.this.calledUnder.computeIfAbsent(body, (same) -> new HashSet<>());
			if (!body.equals(this.entry)) {
				under.addAll(acquired);
				this.held.forEach((lock) -> under.add(lock.operation().name()));
			}
			LocksInCode own = LocksInCode.of(interpreter);
			this.inCode = this.inCode.and(own);
			Set<String> names = new HashSet<>(acquired);
			names.addAll(own.names());
			for (Call call : interpreter.calls()) {
				if (call.receiver().mayBeBean()
						|| (call.slots().stream().anyMatch(Value::reachesBean) && isOwnCode(call.owner()))) {
					follow(call, names);
				}
				else if (this.held.isEmpty() && call.slots().stream().anyMatch(Value::mayBeBean)
						&& !call.name().matches("(remove|un|dereg).*")) {
					SelfCalls.this.locked.values()
						.forEach((locks) -> warnIfRegistered(body, call, locks.get(0).operation()));
				}
			}
		}

		private void follow(Call call, Set<String> acquired) {
			String signature = call.name() + call.descriptor();
			Body target = target(call, signature);
			List<MethodLock> needed = SelfCalls.this.locked.get(signature);
			boolean ownSuperMethod = call.opcode() == Opcode.INVOKESPECIAL && call.name().equals(this.entry.name())
					&& !this.held.isEmpty();
			if (call.receiver().mayBeBean() && needed != null && !ownSuperMethod) {
				needed.stream()
					.filter((lock) -> !acquired.contains(lock.operation().name()))
					.map((lock) -> new BypassedLock(new SymbolicLock(lock.operation(), call.slots()), lock.onMethod(),
							call, this.held))
					.filter((lock) -> !lock.isHarmless())
					.forEach(this.bypassed::add);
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
			boolean virtual = (call.opcode() == Opcode.INVOKEVIRTUAL || call.opcode() == Opcode.INVOKEINTERFACE)
					&& (named == null || !named.is(ClassFile.ACC_PRIVATE));
			return (virtual && call.receiver().mayBeBean())
					? SelfCalls.this.files.resolve(SelfCalls.this.internalName, signature) : named;
		}

		// Whatever receives a nested object may call any of its methods.
		private void visitMethodsOf(Instance instance, Set<String> acquired) {
			for (Body body : SelfCalls.this.files.methods(instance.type()).values()) {
				if (!body.isConstructor() && !body.is(ClassFile.ACC_STATIC | ClassFile.ACC_PRIVATE)) {
					visit(body, List.of(instance), acquired);
				}
			}
		}

		void report() {
			for (BypassedLock lock : this.bypassed) {
				boolean definite = !mayBeHeld(lock) && !mayBeIntended(lock) && !mayBeUnused(lock);
				boolean proxyAvailable = SelfCalls.this.entries.stream()
					.noneMatch((other) -> other.callsWithoutProxy(lock));
				SelfCalls.this.findings.add(lock.toFinding(describe(this.entry), definite, proxyAvailable));
			}
		}

		private boolean callsWithoutProxy(BypassedLock lock) {
			Method called = lock.needed().operation().method();
			if (this.bypassed.stream().noneMatch((own) -> own.needed().operation().method().equals(called))) {
				return false;
			}
			Method method = SelfCalls.this.methods.find(this.entry);
			return this.entry.isConstructor()
					|| (method != null && LifecycleMethods.mayRunWithoutProxy(method, SelfCalls.this.bean));
		}

		// A public step of a locked method may have no other caller.
		private boolean mayBeHeld(BypassedLock lock) {
			boolean step = this.held.isEmpty()
					&& SelfCalls.this.calledUnder.getOrDefault(this.entry, Set.of()).contains(lock.name())
					&& !SelfCalls.this.methods.isCallback(this.entry);
			return step || this.inCode.mayInclude(lock.name()) || lock.call().receiver() != Known.BEAN;
		}

		// An annotation on a type also covers accessors, and without a name it gives each
		// method a separate lock.
		private boolean mayBeIntended(BypassedLock lock) {
			boolean nameless = lock.name().endsWith("." + lock.needed().operation().method().getName());
			boolean incidental = !lock.onMethod() && (this.entry.isConstructor() || (nameless && !this.held.isEmpty()));
			return incidental || lock.needed().mayBeExempt()
					|| SelfCalls.this.fallbacks.getOrDefault(this.entry.signature(), Set.of()).contains(lock.name());
		}

		// The application may call a public method directly, and never the convenience
		// methods of a library's base class that delegate to it.
		private boolean mayBeUnused(BypassedLock lock) {
			return Modifier.isPublic(lock.needed().operation().method().getModifiers())
					&& SelfCalls.this.methods.isFromLibrary(this.entry)
					&& !SelfCalls.this.methods.isCallback(this.entry);
		}

	}

}
