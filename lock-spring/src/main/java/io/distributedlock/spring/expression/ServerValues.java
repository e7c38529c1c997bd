package io.distributedlock.spring.expression;

import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

import org.springframework.core.MethodParameter;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ReflectionUtils;

/**
 * Recognizes the parameters and fields of one method that the server fills in. They are
 * not part of the key for double-submit protection.
 */
final class ServerValues {

	private static final String WEB = "org.springframework.web.bind.annotation.";

	private static final String JSON = "com.fasterxml.jackson.annotation.";

	private static final Set<String> USER = Set.of(
			"org.springframework.security.core.annotation.AuthenticationPrincipal",
			"org.springframework.security.core.annotation.CurrentSecurityContext");

	private static final ClassValue<Set<Field>> NOT_IN_JSON = new ClassValue<>() {
		@Override
		protected Set<Field> computeValue(Class<?> type) {
			Set<Field> fields = new HashSet<>();
			ReflectionUtils.doWithFields(type, fields::add, (field) -> isNotReadFromJson(type, field));
			return Set.copyOf(fields);
		}
	};

	private final Set<Integer> parameters = new HashSet<>();

	/** Form and query parameters are bound regardless of Jackson's annotations. */
	private final boolean bindsForm;

	ServerValues(Method method) {
		boolean body = false;
		// AnnotatedMethod includes the parameter annotations of interfaces.
		for (MethodParameter parameter : new AnnotatedMethod(method).getMethodParameters()) {
			Class<?> type = parameter.getParameterType();
			if (has(parameter, USER)
					|| Map.class.isAssignableFrom(type) && has(parameter, Set.of(WEB + "RequestHeader"))) {
				this.parameters.add(parameter.getParameterIndex());
			}
			body |= has(parameter, Set.of(WEB + "RequestBody", WEB + "RequestPart"))
					|| RequestDigest.isA(type, RequestDigest.HTTP_ENTITY::equals);
		}
		this.bindsForm = !body && Annotations.isOn(method, Set.of(WEB + "RequestMapping"));
	}

	private static boolean has(MethodParameter parameter, Set<String> names) {
		return Annotations.named(MergedAnnotations.from(parameter.getParameterAnnotations()), names)
			.findAny()
			.isPresent();
	}

	private static boolean isNotReadFromJson(Class<?> type, Field field) {
		if (Annotations.on(type, Set.of(JSON + "JsonIgnoreProperties"))
			.limit(1)
			.anyMatch((ignored) -> !ignored.getBoolean("allowSetters")
					&& Arrays.asList(ignored.getStringArray("value")).contains(field.getName()))) {
			return true;
		}
		// Such a map usually receives the properties that the class does not declare.
		if (Map.class.isAssignableFrom(field.getType()) && Arrays.stream(ReflectionUtils.getAllDeclaredMethods(type))
			.anyMatch((method) -> Annotations.isOn(method, Set.of(JSON + "JsonAnySetter")))) {
			return false;
		}
		// @JsonProperty on a setter overrides @JsonIgnore on a getter, as for a password.
		Optional<MergedAnnotation<Annotation>> property = Annotations.find(field, Set.of(JSON + "JsonProperty"));
		if (property.isPresent()) {
			return String.valueOf(property.get().getValue("access").orElse(null)).equals("READ_ONLY");
		}
		return Annotations.find(field, Set.of(JSON + "JsonIgnore")).filter((on) -> on.getBoolean("value")).isPresent();
	}

	boolean includes(int parameter) {
		return this.parameters.contains(parameter);
	}

	boolean includes(Class<?> type, Field field) {
		return !this.bindsForm && NOT_IN_JSON.get(type).contains(field);
	}

}
