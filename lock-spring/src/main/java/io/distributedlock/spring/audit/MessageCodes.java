package io.distributedlock.spring.audit;

import java.util.stream.Stream;

import io.distributedlock.spring.job.MethodLock;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.UserMessage;
import io.distributedlock.text.Printable;

/**
 * Finds message codes without a text. This is a warning, because the text may exist in
 * the locales of all users.
 */
final class MessageCodes {

	private MessageCodes() {
	}

	static Stream<Finding> check(AuditedBean bean) {
		return bean.locks().stream().map(MethodLock::operation).flatMap(MessageCodes::check);
	}

	private static Stream<Finding> check(LockOperation operation) {
		UserMessage message = operation.message();
		String code = (message != null) ? message.missingCode() : null;
		if (code == null) {
			return Stream.empty();
		}
		return Stream.of(Finding.warning(operation.location(),
				"the MessageSource has no text for the code '" + Printable.of(code) + "' in the default locale.",
				"Add that code to messages.properties."));
	}

}
