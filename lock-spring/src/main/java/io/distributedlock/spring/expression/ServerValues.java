package io.distributedlock.spring.expression;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.security.Principal;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

import org.springframework.core.MethodParameter;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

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

	private static final Set<String> INPUT = Set.of(JSON + "JsonProperty", JSON + "JsonSetter", JSON + "JsonAnySetter",
			JSON + "JsonCreator");

	private static final Pattern NAMES_USER = Pattern.compile(".*(User|Member|Login|Auth|Principal)");

	private static final Pattern FROM_CLIENT = Pattern.compile(WEB + "(?!RequestAttribute|SessionAttribute).*");

	// Annotations that validate or document a parameter.
	private static final Pattern DESCRIPTIVE = Pattern
		.compile(".*(valid|Valid|Null|Nonnull|swagger|springdoc|springfox).*");

	private static final ClassValue<Set<Field>> NOT_IN_JSON = new ClassValue<>() {
		@Override
		protected Set<Field> computeValue(Class<?> type) {
			Set<Field> fields = new HashSet<>();
			Set<String> inputs = explicitInputs(type);
			// An input that is not named after a field, such as @JsonAnySetter, may set
			// any field.
			if (inputs.stream().allMatch((name) -> ReflectionUtils.findField(type, name) != null)) {
				ReflectionUtils.doWithFields(type, fields::add, (field) -> isNotReadFromJson(type, field, inputs));
			}
			return Set.copyOf(fields);
		}
	};

	private final Set<Integer> parameters = new HashSet<>();

	private final List<Source> sources;

	/** Form and query parameters are bound regardless of Jackson's annotations. */
	private final boolean bindsForm;

	ServerValues(Method method) {
		boolean json = false;
		boolean form = false;
		// AnnotatedMethod includes the parameter annotations of interfaces.
		MethodParameter[] all = new AnnotatedMethod(method).getMethodParameters();
		for (MethodParameter parameter : all) {
			Class<?> type = parameter.getParameterType();
			if (has(parameter, USER)
					|| Map.class.isAssignableFrom(type) && has(parameter, Set.of(WEB + "RequestHeader"))) {
				this.parameters.add(parameter.getParameterIndex());
			}
			json |= has(parameter, Set.of(WEB + "RequestBody"))
					|| RequestDigest.isA(type, RequestDigest.HTTP_ENTITY::equals)
					|| has(parameter, Set.of(WEB + "RequestPart"))
							&& !parameter.getGenericParameterType().getTypeName().contains("MultipartFile");
			form |= has(parameter, Set.of(WEB + "ModelAttribute"));
		}
		boolean handler = Annotations.isOn(method, Set.of(WEB + "RequestMapping"));
		this.bindsForm = form || !json && handler;
		this.sources = Arrays.stream(all).map((parameter) -> sourceOf(parameter, handler)).toList();
	}

	private Source sourceOf(MethodParameter parameter, boolean handler) {
		Class<?> type = parameter.nestedIfOptional().getNestedParameterType();
		List<String> names = Arrays.stream(parameter.getParameterAnnotations())
			.map((annotation) -> annotation.annotationType().getName())
			.filter(DESCRIPTIVE.asMatchPredicate().negate())
			.toList();
		if (type == Principal.class || RequestDigest.isA(type, CurrentUser.AUTHENTICATION::equals)) {
			// A service can also receive another user, such as a recipient.
			return handler ? Source.PRINCIPAL : Source.UNKNOWN;
		}
		if (names.stream().anyMatch(FROM_CLIENT.asMatchPredicate())) {
			return Source.CLIENT;
		}
		if (names.stream().anyMatch(NAMES_USER.asMatchPredicate())) {
			return Source.USER;
		}
		// An object without an annotation is usually a form, unless the request has a
		// body.
		boolean resolved = !names.isEmpty() || !this.bindsForm
				&& CurrentUser.IDS.stream().anyMatch((id) -> ReflectionUtils.findField(type, id) != null);
		return (handler && resolved && !type.getName().startsWith("org.springframework.data.")) ? Source.UNKNOWN
				: Source.CLIENT;
	}

	private static boolean has(MethodParameter parameter, Set<String> names) {
		return Annotations.named(MergedAnnotations.from(parameter.getParameterAnnotations()), names)
			.findAny()
			.isPresent();
	}

	/**
	 * Returns the names of the setters and constructor parameters that Jackson is told to
	 * use.
	 */
	private static Set<String> explicitInputs(Class<?> type) {
		Set<String> names = new HashSet<>();
		ReflectionUtils.doWithMethods(type,
				(method) -> names.add(StringUtils.uncapitalize(method.getName().replaceFirst("^set", ""))),
				(method) -> method.getParameterCount() > 0 && Annotations.isOn(method, INPUT));
		Arrays.stream(type.getDeclaredConstructors())
			.flatMap((constructor) -> Arrays.stream(constructor.getParameters()))
			.filter((parameter) -> Annotations.isOn(parameter, INPUT))
			.forEach((parameter) -> names.add(parameter.getName()));
		return names;
	}

	private static boolean isNotReadFromJson(Class<?> type, Field field, Set<String> inputs) {
		Optional<String> access = Annotations.find(type, field, Set.of(JSON + "JsonProperty"))
			.flatMap((on) -> on.getValue("access"))
			.map(String::valueOf);
		boolean listed = Annotations.on(type, Set.of(JSON + "JsonIgnoreProperties"))
			.limit(1)
			.anyMatch((on) -> !on.getBoolean("allowSetters")
					&& List.of(on.getStringArray("value")).contains(field.getName()));
		// An explicit property overrides @JsonIgnore on a getter, as for a password.
		return listed || access.equals(Optional.of("READ_ONLY"))
				|| access.isEmpty() && !inputs.contains(field.getName())
						&& Annotations.find(type, field, Set.of(JSON + "JsonIgnore"))
							.filter((on) -> on.getBoolean("value"))
							.isPresent();
	}

	boolean includes(int parameter) {
		return this.parameters.contains(parameter);
	}

	boolean includes(Class<?> type, Field field) {
		return !this.bindsForm && NOT_IN_JSON.get(type).contains(field);
	}

	Source source(int parameter) {
		return this.sources.get(parameter);
	}

	enum Source {

		CLIENT, PRINCIPAL, USER, UNKNOWN

	}

}
