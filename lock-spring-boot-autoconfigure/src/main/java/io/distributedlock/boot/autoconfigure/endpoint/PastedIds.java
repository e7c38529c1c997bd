package io.distributedlock.boot.autoconfigure.endpoint;

import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;

/**
 * Recognizes an id that was pasted into the endpoint's URL and has a colon inside a part,
 * as in {@code ?id=stock:a%3Ab}. The server would decode it to the id of another lock. An
 * encoder escapes either all colons or none, so a URL-encoded id never has this form.
 *
 * @param endpointPath returns the path of the endpoint, or null if it is not exposed
 */
record PastedIds(Supplier<@Nullable String> endpointPath) {

	private static final Pattern PARAMETER = Pattern.compile("(?<=^|&)id=(?=[^&]*:)(?=[^&]*%3A)([\\w.:%~-]+)(?=&|$)");

	static PastedIds of(ObjectProvider<PathMappedEndpoints> paths) {
		return new PastedIds(() -> {
			PathMappedEndpoints endpoints = paths.getIfAvailable();
			return (endpoints != null) ? endpoints.getPath(EndpointId.of("locks")) : null;
		});
	}

	/** Returns the id as it was pasted, or null if the request needs no correction. */
	@Nullable String find(String path, @Nullable String rawQuery) {
		Matcher parameter = PARAMETER.matcher((rawQuery != null) ? rawQuery : "");
		return (parameter.find() && isForEndpoint(path)) ? parameter.group(1) : null;
	}

	/** Returns the query with the pasted id URL-encoded. */
	static String encode(String rawQuery) {
		return PARAMETER.matcher(rawQuery).replaceFirst((parameter) -> parameter.group().replace("%", "%25"));
	}

	private boolean isForEndpoint(String path) {
		String endpoint = this.endpointPath.get();
		return endpoint != null && (path + "/").startsWith(endpoint + "/");
	}

}
