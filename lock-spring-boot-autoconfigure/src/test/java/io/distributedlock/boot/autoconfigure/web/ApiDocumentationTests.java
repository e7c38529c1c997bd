package io.distributedlock.boot.autoconfigure.web;

import io.swagger.v3.oas.annotations.Hidden;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.web.bind.annotation.ControllerAdvice;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests that springdoc skips the library's controller advice. The version in Knife4j 4.5
 * fails on Spring 6.2 when it inspects any advice.
 */
class ApiDocumentationTests {

	private static final AutoConfigurations RESPONSES = AutoConfigurations
		.of(LockProblemDetailsAutoConfiguration.class);

	@Test
	void adviceIsHiddenInSpringMvc() {
		new WebApplicationContextRunner().withConfiguration(RESPONSES).run(this::assertAdviceIsHidden);
	}

	@Test
	void adviceIsHiddenInWebFlux() {
		new ReactiveWebApplicationContextRunner().withConfiguration(RESPONSES).run(this::assertAdviceIsHidden);
	}

	private void assertAdviceIsHidden(ApplicationContext context) {
		assertThat(context.getBeansWithAnnotation(ControllerAdvice.class).values()).isNotEmpty()
			.allSatisfy((advice) -> assertThat(advice.getClass()).hasAnnotation(Hidden.class));
	}

}
