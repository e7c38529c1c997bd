package io.distributedlock.boot.autoconfigure.audit;

import java.util.Locale;

import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.MessageSource;
import org.springframework.context.support.StaticMessageSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verifyNoInteractions;

/**
 * Tests the warning about a message code without a text.
 */
class MessageCodeTests {

	private final StaticMessageSource messages = new StaticMessageSource();

	private final ApplicationContextRunner runner = AuditedApplications.runner()
		.withBean("messageSource", MessageSource.class, () -> this.messages)
		.withBean(Orders.class);

	@Test
	void missingCodeFailsOnlyAStrictStartup() {
		this.runner.run((context) -> assertThat(context).hasNotFailed());
		this.runner.withPropertyValues(AuditedApplications.STRICT)
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("no text for the code 'busy'"));
	}

	@Test
	void definedCodeAndPlainTextCauseNoWarning() {
		this.messages.addMessage("busy", Locale.getDefault(), "Try again");
		this.runner.withPropertyValues(AuditedApplications.STRICT).run((context) -> assertThat(context).hasNotFailed());
	}

	@Test
	void customSourceIsNotQueriedAtStartup() {
		MessageSource custom = mock(MessageSource.class);
		this.messages.setParentMessageSource(custom);
		this.runner.withPropertyValues(AuditedApplications.STRICT).run((context) -> assertThat(context).hasNotFailed());
		verifyNoInteractions(custom);
	}

	static class Orders {

		@DistributedLock(name = "place", message = "{busy}")
		public void place() {
		}

		@DistributedLock(name = "cancel", message = "Try again")
		public void cancel() {
		}

	}

}
