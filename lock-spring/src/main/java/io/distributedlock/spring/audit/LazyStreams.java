package io.distributedlock.spring.audit;

import java.lang.classfile.ClassFile;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.BaseStream;

import io.distributedlock.spring.audit.ClassFiles.Body;
import io.distributedlock.spring.audit.MethodInterpreter.Call;
import io.distributedlock.spring.audit.Value.Known;

/**
 * Finds methods whose stream may compute its elements on demand. Computing them after the
 * release would be unprotected. Computing them in advance would lose those that a
 * pipeline takes from a queue, if its caller reads only a few.
 */
final class LazyStreams {

	/** The methods of the JDK that create a stream of existing values. */
	private static final Set<String> SOURCES = Set.of("stream", "parallelStream", "of", "ofNullable", "empty", "range",
			"rangeClosed", "build");

	private static final Set<String> WITHOUT_COMPUTATION = Set.of("onClose", "parallel", "sequential", "boxed");

	private LazyStreams() {
	}

	/**
	 * Returns whether a method may return such a stream, provided that it has a body and
	 * no generic return type.
	 */
	static boolean mayReturnOne(Method method, Class<?> type) {
		ClassFiles files = new ClassFiles(type.getClassLoader());
		// A public class has a bridge for each method of a package-private superclass.
		Body body = files.hierarchy(ClassFiles.internalName(type))
			.stream()
			.map((owner) -> files.methods(owner).get(BeanMethods.signature(method)))
			.filter((each) -> each != null && !each.is(ClassFile.ACC_BRIDGE))
			.findFirst()
			.orElse(null);
		if (body == null || !BaseStream.class.isAssignableFrom(method.getReturnType())) {
			return false;
		}
		MethodInterpreter interpreter = new MethodInterpreter(List.of(), new HashMap<>());
		interpreter.run(body);
		return interpreter.results().stream().anyMatch((result) -> result != Known.COMPUTED_STREAM);
	}

	/**
	 * Returns whether a call returns a stream whose elements exist already.
	 */
	static boolean isComputed(Call call) {
		if (!call.owner().startsWith("java/") || !call.descriptor().contains(")Ljava/util/stream/")) {
			return false;
		}
		if (WITHOUT_COMPUTATION.contains(call.name())) {
			return call.receiver() == Known.COMPUTED_STREAM;
		}
		return SOURCES.contains(call.name()) && !call.owner().endsWith("/StreamSupport");
	}

}
