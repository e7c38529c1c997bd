package io.distributedlock.boot.autoconfigure.endpoint;

import java.util.List;

import org.springframework.boot.actuate.endpoint.OperationResponseBody;

/**
 * What should be changed about the locks of this application, as one instance sees it.
 *
 * @param instance the instance that gave this answer
 * @param findings most urgent first, empty if all is well
 * @param unchecked what could not be looked at
 */
public record AdviceDescriptor(String instance, List<FindingDescriptor> findings,
		List<String> unchecked) implements OperationResponseBody {

	/**
	 * One thing to change.
	 *
	 * @param rule what kind it is
	 * @param severity critical, warning or info
	 * @param subject the lock, store or data source that it is about
	 * @param seen the figures that show it
	 * @param consequence what it leads to
	 * @param remedy what to type
	 */
	public record FindingDescriptor(String rule, String severity, String subject, String seen, String consequence,
			String remedy) {

	}

}
