package io.distributedlock.boot.autoconfigure.endpoint;

import java.io.IOException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;

/**
 * Passes {@link PastedIds} to the endpoint of a servlet application unchanged.
 */
final class PastedIdFilter implements Filter {

	private final PastedIds ids;

	PastedIdFilter(PastedIds ids) {
		this.ids = ids;
	}

	@Override
	public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
			throws IOException, ServletException {
		chain.doFilter((request instanceof HttpServletRequest http) ? correct(http) : request, response);
	}

	private HttpServletRequest correct(HttpServletRequest request) {
		// The path info applies if the dispatcher servlet has a prefix.
		String path = (request.getPathInfo() != null) ? request.getPathInfo() : request.getServletPath();
		String id = this.ids.find(path, request.getQueryString());
		return (id != null) ? new CorrectedRequest(request, id) : request;
	}

	/** Spring MVC reads the parameter map, and Jersey reads the query. */
	private static final class CorrectedRequest extends HttpServletRequestWrapper {

		private final String id;

		CorrectedRequest(HttpServletRequest request, String id) {
			super(request);
			this.id = id;
		}

		@Override
		public String getQueryString() {
			return PastedIds.encode(super.getQueryString());
		}

		@Override
		public Map<String, String[]> getParameterMap() {
			Map<String, String[]> parameters = new LinkedHashMap<>(super.getParameterMap());
			parameters.put("id", new String[] { this.id });
			return Collections.unmodifiableMap(parameters);
		}

	}

}
