package io.distributedlock.spring.expression;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.Principal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

import io.distributedlock.text.KeyText;
import io.distributedlock.text.KeyText.UnusableValueException;
import org.jspecify.annotations.Nullable;

import org.springframework.core.io.InputStreamSource;
import org.springframework.expression.EvaluationException;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The key for double-submit protection: the SHA-256 of the user, the method and the
 * content of all arguments. Unlike an ordinary key, it includes every field of an object,
 * because requests that differ in any field are not duplicates. The exceptions are the
 * {@link ServerValues}.
 */
final class RequestDigest implements LockExpression.Evaluator {

	static final String HTTP_ENTITY = "org.springframework.http.HttpEntity";

	private static final int MAX_VALUES = 1_000_000;

	// Enough for 100 levels of a JsonNode, each of which is an object and a container.
	private static final int MAX_DEPTH = 210;

	private static final Set<String> BACK_REFERENCE = Set.of("com.fasterxml.jackson.annotation.JsonBackReference");

	// Arguments that the framework supplies, and that differ for each request.
	private static final Pattern IGNORED = Pattern
		.compile("jakarta\\.servlet\\.(ServletRequest|ServletResponse|http\\.HttpSession)"
				+ "|java\\.io\\.(OutputStream|Writer)|org\\.springframework\\.(validation\\.Errors|ui\\.Model(Map)?"
				+ "|http\\.HttpHeaders|http\\.server\\.(reactive\\.)?ServerHttp(Request|Response)|web\\.(context\\.request\\.WebRequest"
				+ "|server\\.(ServerWebExchange|WebSession)|bind\\.support\\.SessionStatus|util\\.UriBuilder))");

	// Arguments whose content can be read only once.
	private static final Pattern STREAMED = Pattern
		.compile("java\\.io\\.(InputStream|Reader)|java\\.util\\.(Iterator|stream\\.BaseStream|concurrent\\.Future)"
				+ "|org\\.reactivestreams\\.Publisher|kotlinx\\.coroutines\\.flow\\.Flow|jakarta\\.servlet\\.http\\.Part"
				+ "|org\\.springframework\\.(http\\.codec\\.multipart\\.Part|core\\.io\\.InputStreamResource)");

	private static final Pattern PRINTED = Pattern.compile(
			"java\\.(net\\.UR[IL]|io\\.File|nio\\.file\\.Path|nio\\.charset\\.Charset|util\\.(Optional.+|TimeZone))");

	private static final String REMEDY = "Declare the parameter as the decoded value, or replace keyGenerator with a"
			+ " key that identifies the request.";

	private static final ClassValue<Treatment> TREATMENTS = new ClassValue<>() {
		@Override
		protected Treatment computeValue(Class<?> type) {
			if (isA(type, IGNORED.asMatchPredicate())) {
				return Treatment.IGNORE;
			}
			if (isA(type, STREAMED.asMatchPredicate())) {
				return Treatment.REJECT;
			}
			if (isA(type, HTTP_ENTITY::equals)) {
				return Treatment.BODY;
			}
			return isA(type, PRINTED.asMatchPredicate()) ? Treatment.PRINT : Treatment.CONTENT;
		}
	};

	private final ExpressionSite site;

	private final List<String> method = new ArrayList<>();

	private final ServerValues serverValues;

	private final CurrentUser user;

	RequestDigest(ExpressionSite site) {
		this.site = site;
		this.serverValues = new ServerValues(site.method());
		this.user = new CurrentUser(site);
		this.method.addAll(List.of(site.targetClass().getName(), site.method().getName()));
		for (int i = 0; i < site.method().getParameterCount(); i++) {
			Class<?> type = site.method().getParameterTypes()[i];
			if (TREATMENTS.get(type) == Treatment.REJECT && !this.serverValues.includes(i)
					&& !site.beans().mayConvert(type)) {
				throw new AnnotationProblem(
						"the content of its " + type.getSimpleName()
								+ " parameter can be read only once, so duplicate requests cannot be recognized.",
						REMEDY);
			}
			this.method.add(type.getName());
		}
	}

	/**
	 * Returns whether a type is a file or a stream of the request's content.
	 */
	static boolean isUpload(Class<?> type) {
		return InputStreamSource.class.isAssignableFrom(type) || isA(type, STREAMED.asMatchPredicate());
	}

	static boolean isA(@Nullable Class<?> type, Predicate<String> name) {
		return type != null && (name.test(type.getName()) || isA(type.getSuperclass(), name)
				|| Arrays.stream(type.getInterfaces()).anyMatch((parent) -> isA(parent, name)));
	}

	@Override
	public Object evaluate(@Nullable Object target, @Nullable Object[] arguments) {
		@Nullable Object[] sent = this.site.declaredArguments(arguments);
		String id = this.user.id(arguments);
		Object principal = CurrentUser.principal();
		for (int i = 0; i < sent.length; i++) {
			Object value = ObjectUtils.unwrapOptional(sent[i]);
			if (sent[i] != null && !isConverted(sent[i]) && this.serverValues.includes(i)) {
				sent[i] = this.user.textOf(sent[i]);
			}
			else if (value != null && value != principal && !isConverted(value)
					&& TREATMENTS.get(value.getClass()) == Treatment.CONTENT) {
				sent[i] = this.user.replacement(value, this.serverValues.source(i), id).orElse(sent[i]);
			}
		}
		List<Object> path = new ArrayList<>();
		try {
			String text = String.valueOf(KeyText.ofTree(List.of(id, this.method, sent), (value, depth) -> {
				enter(path, value, depth);
				return content(value, principal, path);
			}, MAX_VALUES));
			// UTF-8 would replace unpaired surrogates, and so equate different strings.
			ByteBuffer bytes = ByteBuffer.allocate(2 * text.length());
			bytes.asCharBuffer().put(text);
			return sha256(() -> new ByteArrayInputStream(bytes.array()));
		}
		catch (UnusableValueException ex) {
			throw new EvaluationException("An argument " + ex.getMessage()
					+ " To exclude a field, declare a LockKeyConverter bean for the class that contains it.");
		}
	}

	private boolean isConverted(@Nullable Object value) {
		return value != null && this.site.beans().converter(value.getClass()) != null;
	}

	private static void enter(List<Object> path, Object value, int depth) {
		path.subList(depth, path.size()).clear();
		if (depth > MAX_DEPTH || isOn(path, value)) {
			// The path starts with the request and the array of its arguments.
			throw new EvaluationException("An argument of type " + path.get(2).getClass().getName()
					+ ((depth > MAX_DEPTH) ? " is nested more than 100 levels deep." : " refers to itself.")
					+ " Declare a LockKeyConverter bean that returns its significant values.");
		}
		path.add(value);
	}

	private static boolean isOn(List<Object> path, @Nullable Object value) {
		return path.stream().anyMatch((parent) -> parent == value);
	}

	private Object content(Object original, @Nullable Object principal, List<Object> path) {
		Object value = this.site.beans().convert(original);
		return switch (TREATMENTS.get(value.getClass())) {
			case IGNORE -> "";
			case REJECT -> throw new EvaluationException("The content of an argument of type "
					+ value.getClass().getName() + " can be read only once. " + REMEDY);
			case BODY -> Optional.ofNullable(CurrentUser.call(value, "getBody"));
			case PRINT -> value.toString();
			// A controller passes the user on to a service without an annotation.
			case CONTENT -> (value == principal) ? this.user.textOf(value) : structure(value, path);
		};
	}

	private Object structure(Object value, List<Object> path) {
		Class<?> type = value.getClass();
		if (value instanceof Principal principal) {
			return String.valueOf(this.user.nameOf(principal));
		}
		if (value instanceof byte[] bytes) {
			return sha256(() -> new ByteArrayInputStream(bytes));
		}
		if (value instanceof InputStreamSource file) {
			return Arrays.asList(CurrentUser.call(file, "getOriginalFilename"), sha256(file));
		}
		if (value instanceof Calendar calendar) {
			return calendar.toInstant();
		}
		if (value instanceof Collection<?> collection) {
			return (value instanceof Set) ? value : new ArrayList<>(collection);
		}
		// These are no key types, but a repeated request has the same type and text.
		if (type.getName().equals("java.sql.Date") || type.getName().equals("java.sql.Time")) {
			return value.toString();
		}
		if (KeyText.isScalar(type) || type.isArray() || value instanceof Map || type.getName().startsWith("java.")) {
			return value;
		}
		Map<String, @Nullable Object> fields = new HashMap<>();
		fields.put("class", type.getName());
		ReflectionUtils.doWithFields(type, (field) -> {
			if (!field.trySetAccessible()) {
				throw new EvaluationException("The fields of an argument of type " + type.getName()
						+ " are not accessible. Declare a LockKeyConverter bean for the type.");
			}
			// A back reference that does not lead to a parent was sent by the client.
			Object content = field.get(value);
			boolean parent = isOn(path, content) && Annotations.find(type, field, BACK_REFERENCE).isPresent();
			fields.put(field.getDeclaringClass().getSimpleName() + "." + field.getName(), parent ? null : content);
		}, (field) -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0 && !field.isSynthetic()
				&& !this.serverValues.includes(type, field));
		return fields;
	}

	private static String sha256(InputStreamSource source) {
		try (InputStream in = source.getInputStream()) {
			MessageDigest digest = MessageDigest.getInstance("SHA-256");
			new DigestInputStream(in, digest).transferTo(OutputStream.nullOutputStream());
			return HexFormat.of().formatHex(digest.digest());
		}
		catch (IOException | NoSuchAlgorithmException ex) {
			throw new EvaluationException("The content of a file argument cannot be read: " + ex.getMessage(), ex);
		}
	}

	private enum Treatment {

		IGNORE, REJECT, BODY, PRINT, CONTENT

	}

}
