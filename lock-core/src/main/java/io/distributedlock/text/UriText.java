package io.distributedlock.text;

import java.net.URI;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Writes equal URIs as the same text. {@link URI#toString()} does not, because
 * {@link URI#equals} ignores the case of the scheme, the host and escaped octets.
 */
final class UriText {

	private static final Pattern ESCAPED_OCTET = Pattern.compile("%\\p{XDigit}{2}");

	private UriText() {
	}

	static String of(URI uri) {
		String text = ((uri.getScheme() != null) ? uri.getScheme().toLowerCase(Locale.ROOT) + ":" : "")
				+ (uri.isOpaque() ? uri.getRawSchemeSpecificPart()
						: authority(uri) + uri.getRawPath()
								+ ((uri.getRawQuery() != null) ? "?" + uri.getRawQuery() : ""))
				+ ((uri.getRawFragment() != null) ? "#" + uri.getRawFragment() : "");
		return ESCAPED_OCTET.matcher(text).replaceAll((octet) -> octet.group().toUpperCase(Locale.ROOT));
	}

	private static String authority(URI uri) {
		if (uri.getHost() != null) {
			return "//" + ((uri.getRawUserInfo() != null) ? uri.getRawUserInfo() + "@" : "")
					+ uri.getHost().toLowerCase(Locale.ROOT) + ((uri.getPort() >= 0) ? ":" + uri.getPort() : "");
		}
		if (uri.getRawAuthority() != null) {
			return "//" + uri.getRawAuthority();
		}
		// Without the empty authority, the path would begin like a host.
		return uri.getRawPath().startsWith("//") ? "//" : "";
	}

}
