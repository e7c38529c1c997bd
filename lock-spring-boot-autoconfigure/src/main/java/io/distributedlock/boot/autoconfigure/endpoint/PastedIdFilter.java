package io.distributedlock.boot.autoconfigure.endpoint;

import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Enumeration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import org.jspecify.annotations.Nullable;

import org.springframework.core.Ordered;
import org.springframework.util.StringUtils;

/**
 * Reads a percent sign in the endpoint's query literally if it starts no valid escape, as
 * in {@code ?id=stock:50%}. A servlet container would fail the request or drop the
 * parameter. Other requests pass unchanged.
 */
final class PastedIdFilter implements Filter, Ordered {

	private static final Pattern STRAY_PERCENT = Pattern.compile("%(?!\\p{XDigit}{2})");

	private static final char REPLACEMENT_CHARACTER = 0xFFFD;

	private final Supplier<@Nullable String> endpointPath;

	PastedIdFilter(Supplier<@Nullable String> endpointPath) {
		this.endpointPath = endpointPath;
	}

	/** Other filters, such as those of Spring Security, also read parameters. */
	@Override
	public int getOrder() {
		return HIGHEST_PRECEDENCE;
	}

	@Override
	public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
			throws IOException, ServletException {
		if (request instanceof HttpServletRequest http && isMalformed(http.getQueryString()) && isForEndpoint(http)) {
			chain.doFilter(new LenientRequest(http), response);
		}
		else {
			chain.doFilter(request, response);
		}
	}

	private boolean isForEndpoint(HttpServletRequest request) {
		String endpoint = this.endpointPath.get();
		// The path info applies if the dispatcher servlet has a prefix.
		String path = (request.getPathInfo() != null) ? request.getPathInfo() : request.getServletPath();
		return endpoint != null && (path + "/").startsWith(endpoint + "/");
	}

	private static boolean isMalformed(@Nullable String query) {
		return query != null && query.indexOf('%') >= 0 && (STRAY_PERCENT.matcher(query).find()
				|| URLDecoder.decode(query, StandardCharsets.UTF_8).indexOf(REPLACEMENT_CHARACTER) >= 0);
	}

	private static String decode(String text) {
		String decoded = URLDecoder.decode(STRAY_PERCENT.matcher(text).replaceAll("%25"), StandardCharsets.UTF_8);
		return (decoded.indexOf(REPLACEMENT_CHARACTER) < 0) ? decoded : text.replace('+', ' ');
	}

	private static final class LenientRequest extends HttpServletRequestWrapper {

		private final Map<String, String[]> parameters = new LinkedHashMap<>();

		LenientRequest(HttpServletRequest request) {
			super(request);
			Stream.of(request.getQueryString().split("&")).map((pair) -> pair.split("=", 2)).forEach(this::add);
		}

		private void add(String[] pair) {
			String name = decode(pair[0]);
			String value = (pair.length > 1) ? decode(pair[1]) : "";
			this.parameters.put(name, StringUtils.addStringToArray(this.parameters.get(name), value));
		}

		@Override
		public @Nullable String getParameter(String name) {
			String[] values = this.parameters.get(name);
			return (values != null) ? values[0] : null;
		}

		@Override
		public String @Nullable [] getParameterValues(String name) {
			return this.parameters.get(name);
		}

		@Override
		public Enumeration<String> getParameterNames() {
			return Collections.enumeration(this.parameters.keySet());
		}

		@Override
		public Map<String, String[]> getParameterMap() {
			return Collections.unmodifiableMap(this.parameters);
		}

	}

}
