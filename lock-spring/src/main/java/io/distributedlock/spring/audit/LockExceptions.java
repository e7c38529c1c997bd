package io.distributedlock.spring.audit;

import java.lang.classfile.ClassFile;
import java.lang.classfile.Opcode;
import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockStoreException;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.audit.ClassFiles.Body;
import io.distributedlock.spring.audit.Receivers.Receiver;
import io.distributedlock.spring.audit.UncaughtCalls.Callee;
import io.distributedlock.spring.method.LockOperation;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;

/**
 * Finds a lock whose exception can leave a method of a bean. Each lock that the method
 * reaches counts, unless its exception is handled or is thrown on another thread. A
 * method without such a lock is read once for all listeners.
 */
final class LockExceptions {

	private final Application application;

	private final ClassFiles files;

	private final Receivers receivers;

	// Between two searches, this contains only methods that reach no such lock.
	private final Set<List<?>> visited = new HashSet<>();

	LockExceptions(Application application, ConfigurableListableBeanFactory beans) {
		this.application = application;
		this.files = new ClassFiles(beans.getBeanClassLoader());
		this.receivers = new Receivers(beans);
	}

	/** Returns the location of such a lock. */
	Optional<String> findSource(Object bean, Method method) {
		Receiver listener = Receiver.of(bean);
		return Stream.of(LockNotAcquiredException.class, LockStoreException.class)
			.flatMap((exception) -> new Search(exception, listener).run(BeanMethods.signature(method)).stream())
			.findFirst();
	}

	private record Visit(Receiver receiver, Body body) {
	}

	private final class Search {

		private final Deque<Visit> pending = new ArrayDeque<>();

		private final Class<?> exception;

		private final Receiver listener;

		private final String applicationPackage;

		Search(Class<?> exception, Receiver listener) {
			this.exception = exception;
			this.listener = listener;
			this.applicationPackage = ClassFiles.internalName(listener.type()).replaceFirst("^(([^/]+/){0,2}).*", "$1");
		}

		Optional<String> run(String signature) {
			Optional<String> source = enter(this.listener, signature, false);
			while (source.isEmpty() && !this.pending.isEmpty()) {
				Visit visit = this.pending.remove();
				UncaughtCalls code = new UncaughtCalls(visit.body(), this.exception, LockExceptions.this.files);
				source = code.calls().flatMap((callee) -> follow(visit, code, callee).stream()).findFirst();
			}
			if (source.isPresent()) {
				LockExceptions.this.visited.clear();
			}
			return source;
		}

		// Follows a call through the proxy of a bean. The lock of an asynchronous method
		// fails its result, but the method's own calls can throw.
		private Optional<String> enter(Receiver bean, String signature, boolean resultHandled) {
			Method method = bean.findMethod(signature);
			if (method == null || AnnotatedElementUtils.hasAnnotation(method, Async.class)
					|| AnnotatedElementUtils.hasAnnotation(bean.type(), Async.class)) {
				return Optional.empty();
			}
			read(bean, LockExceptions.this.files.resolve(ClassFiles.internalName(bean.type()), signature));
			return LockExceptions.this.application.beans()
				.stream()
				.filter((audited) -> audited.type() == bean.type())
				.flatMap(AuditedBean::operations)
				.filter((lock) -> lock.method().equals(method) && !resultHandled && !handles(lock))
				.map(LockOperation::location)
				.findFirst();
		}

		private boolean handles(LockOperation lock) {
			return (this.exception == LockStoreException.class) ? lock.fallback().answersOutage()
					: lock.skipsRefused() || lock.fallback().answersContention();
		}

		private void read(Receiver receiver, @Nullable Body body) {
			if (body != null && LockExceptions.this.visited
				.add(List.of(this.exception, this.applicationPackage, receiver, body.owner(), body.signature()))) {
				this.pending.add(new Visit(receiver, body));
			}
		}

		private Optional<String> follow(Visit caller, UncaughtCalls code, Callee callee) {
			Body body = caller.body();
			if (callee.owner().equals(ClassFiles.internalName(LockTemplate.class))) {
				return Optional.of("LockTemplate in " + body.owner().replace('/', '.') + "." + body.name())
					.filter((_) -> callee.name().matches("(execute|acquire)(All|WithoutResult)?")
							|| (callee.name().equals("tryAcquire") && this.exception == LockStoreException.class));
			}
			List<String> fields = code.fieldsOf(callee.owner()).toList();
			Receiver self = caller.receiver();
			boolean own = fields.isEmpty() && callee.opcode() != Opcode.INVOKEINTERFACE && self.is(callee.owner());
			List<Receiver> beans = own ? List.of() : findBeans(caller, fields, callee.owner()).toList();
			// Other code runs without a proxy: that of the bean itself, or of a helper
			// class.
			if (own || (isOfApplication(callee.owner())
					&& (beans.isEmpty() || callee.opcode() == Opcode.INVOKESTATIC))) {
				read(self, resolve(self, callee));
			}
			return beans.stream()
				.flatMap((bean) -> enter(bean, callee.signature(), callee.resultHandled()).stream())
				.findFirst();
		}

		private Stream<Receiver> findBeans(Visit caller, List<String> fields, String type) {
			if (!fields.isEmpty()) {
				return LockExceptions.this.receivers.inFields(caller.receiver(), fields, type);
			}
			return isOfApplication(caller.body().owner()) ? LockExceptions.this.receivers.ofType(type) : Stream.empty();
		}

		private @Nullable Body resolve(Receiver self, Callee callee) {
			Body declared = LockExceptions.this.files.resolve(callee.owner(), callee.signature());
			boolean overridable = callee.opcode() == Opcode.INVOKEVIRTUAL && self.is(callee.owner())
					&& (declared == null || !declared.is(ClassFile.ACC_PRIVATE));
			return overridable
					? LockExceptions.this.files.resolve(ClassFiles.internalName(self.type()), callee.signature())
					: declared;
		}

		// The search would otherwise read whole libraries.
		private boolean isOfApplication(String type) {
			return type.startsWith(this.applicationPackage);
		}

	}

}
