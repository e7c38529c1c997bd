package io.distributedlock.spring.audit;

import java.lang.classfile.CodeElement;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.spring.audit.ClassFiles.Body;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.BridgeMethodResolver;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the methods of other beans that a method calls, directly or through methods of
 * its own class. Lambdas are not followed, because another thread may run them. No bean
 * is created.
 */
final class BeanCalls {

	private static final Logger logger = LoggerFactory.getLogger(BeanCalls.class);

	private final ConfigurableListableBeanFactory beans;

	BeanCalls(ConfigurableListableBeanFactory beans) {
		this.beans = beans;
	}

	/** Returns the methods of all beans of the application. */
	Stream<BeanMethod> allMethods() {
		return typesOfBeans(Object.class).stream()
			.filter((type) -> !type.getName().startsWith("org.springframework."))
			.flatMap((type) -> methods(type).map((method) -> new BeanMethod(type, method)));
	}

	List<BeanMethod> callees(BeanMethod caller) {
		Search search = new Search(caller);
		search.follow(BeanMethods.signature(caller.method()));
		return search.calls.stream().flatMap((call) -> resolve(call, caller.type()).stream()).distinct().toList();
	}

	/** Returns the called method if exactly one class of bean can receive the call. */
	private Optional<BeanMethod> resolve(Call call, Class<?> caller) {
		String owner = ClassUtils.convertResourcePathToClassName(call.owner());
		if (owner.startsWith("java.") || !ClassUtils.isPresent(owner, caller.getClassLoader())) {
			return Optional.empty();
		}
		Class<?> receiver = ClassUtils.resolveClassName(owner, caller.getClassLoader());
		List<Class<?>> types = typesOfBeans(receiver);
		// A lambda or another object that is not a bean can also implement an interface.
		if (types.size() != 1 || (receiver.isInterface() && !isInjected(receiver, caller))) {
			return Optional.empty();
		}
		Class<?> type = types.get(0);
		return Stream.of(ReflectionUtils.getAllDeclaredMethods(type))
			.filter((method) -> BeanMethods.signature(method).equals(call.signature()))
			.findFirst()
			.map((method) -> new BeanMethod(type, BridgeMethodResolver.findBridgedMethod(method)));
	}

	private boolean isInjected(Class<?> dependency, Class<?> caller) {
		return namesOfBeans(dependency).flatMap((name) -> Stream.of(this.beans.getDependentBeans(name)))
			.flatMap(this::typeOfBean)
			.anyMatch(caller::equals);
	}

	private List<Class<?>> typesOfBeans(Class<?> supertype) {
		return namesOfBeans(supertype).flatMap(this::typeOfBean).distinct().toList();
	}

	private Stream<String> namesOfBeans(Class<?> supertype) {
		return Stream.of(this.beans.getBeanNamesForType(supertype, true, false));
	}

	private Stream<Class<?>> typeOfBean(String name) {
		try {
			Class<?> type = AutoProxyUtils.determineTargetClass(this.beans, name);
			return (type != null) ? Stream.of(ClassUtils.getUserClass(type)) : Stream.empty();
		}
		catch (RuntimeException | LinkageError ex) {
			logger.debug("The class of bean '{}' cannot be determined", name, ex);
			return Stream.empty();
		}
	}

	private static Stream<Method> methods(Class<?> type) {
		try {
			return Stream.of(ReflectionUtils.getUniqueDeclaredMethods(type, ReflectionUtils.USER_DECLARED_METHODS));
		}
		catch (IllegalStateException ex) {
			logger.debug("{} refers to a missing class", type, ex);
			return Stream.empty();
		}
	}

	private record Call(String owner, String signature) {
	}

	private static final class Search {

		private final Method caller;

		private final BeanMethods methods;

		private final ClassFiles files;

		private final String type;

		private final Set<String> ownTypes;

		private final Set<String> followed = new HashSet<>();

		private final Set<Call> calls = new LinkedHashSet<>();

		Search(BeanMethod caller) {
			Class<?> type = caller.type();
			this.caller = caller.method();
			this.methods = new BeanMethods(type);
			this.files = new ClassFiles(type.getClassLoader());
			this.type = ClassFiles.internalName(type);
			this.ownTypes = this.files.hierarchy(this.type);
		}

		void follow(String signature) {
			Body body = this.followed.add(signature) ? this.files.resolve(this.type, signature) : null;
			if (body != null && !isAsynchronous(body)) {
				body.accept(this::visit);
			}
		}

		// The bean may call such a method through its own proxy.
		private boolean isAsynchronous(Body body) {
			Method method = this.methods.find(body);
			return method != null && !method.equals(this.caller)
					&& AnnotatedElementUtils.hasAnnotation(method, Async.class);
		}

		private void visit(CodeElement element) {
			if (element instanceof InvokeInstruction invoke) {
				Call call = new Call(invoke.owner().asInternalName(),
						invoke.name().stringValue() + invoke.type().stringValue());
				if (this.ownTypes.contains(call.owner())) {
					follow(call.signature());
				}
				else if (invoke.opcode() == Opcode.INVOKEVIRTUAL || invoke.opcode() == Opcode.INVOKEINTERFACE) {
					this.calls.add(call);
				}
			}
		}

	}

}
