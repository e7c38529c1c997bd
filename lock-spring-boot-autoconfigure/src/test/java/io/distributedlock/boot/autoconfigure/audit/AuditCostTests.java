package io.distributedlock.boot.autoconfigure.audit;

import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.context.metrics.buffering.BufferingApplicationStartup;
import org.springframework.boot.context.metrics.buffering.StartupTimeline.TimelineEvent;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.metrics.StartupStep;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Measures the audit in an application with 2,000 beans of distinct classes. Each class
 * has ten methods, and every tenth class has three locked methods.
 */
@Tag("all")
class AuditCostTests {

	private static final Logger logger = LoggerFactory.getLogger(AuditCostTests.class);

	private static final int BEANS = 2000;

	@Test
	@Tag("timing")
	void auditTakesLessTimeThanTheRestOfStartup(@TempDir Path directory) throws IOException {
		Map<String, String> sources = IntStream.range(0, BEANS)
			.boxed()
			.collect(Collectors.toMap((index) -> "Service" + index, AuditCostTests::source));
		BufferingApplicationStartup steps = new BufferingApplicationStartup(10);
		steps.addFilter((step) -> step.getName().equals("spring.beans.smart-initialize"));
		try (URLClassLoader loader = GeneratedClasses.compile(sources, directory)) {
			long start = System.nanoTime();
			AuditedApplications.runner()
				.withClassLoader(loader)
				.withPropertyValues(AuditedApplications.STRICT)
				.withInitializer((context) -> {
					context.setApplicationStartup(steps);
					sources.keySet()
						.forEach((name) -> ((GenericApplicationContext) context).registerBean(name,
								ClassUtils.resolveClassName("com.example." + name, loader)));
				})
				.run((context) -> {
					Duration startup = Duration.ofNanos(System.nanoTime() - start);
					assertThat(context).hasNotFailed();
					Duration audit = durationOfAudit(steps);
					logger.info("The audit took {} ms of {} ms", audit.toMillis(), startup.toMillis());
					assertThat(audit).isLessThan(startup.dividedBy(2));
				});
		}
	}

	private static Duration durationOfAudit(BufferingApplicationStartup steps) {
		for (TimelineEvent event : steps.getBufferedTimeline().getEvents()) {
			for (StartupStep.Tag tag : event.getStartupStep().getTags()) {
				if (tag.getValue().equals("declaredLocksCheck")) {
					return event.getDuration();
				}
			}
		}
		throw new AssertionError("The audit did not run");
	}

	private static String source(int index) {
		String lock = "@io.distributedlock.spring.DistributedLock(name = \"lock" + index + "\", key = \"#p0\")";
		String method = """
				%s public int method%d(String id, java.util.List<String> items) {
					items.forEach((item) -> count(id + item));
					return items.isEmpty() ? count(id) : items.size();
				}
				""";
		return IntStream.range(0, 9)
			.mapToObj((number) -> method.formatted((index % 10 == 0 && number < 3) ? lock : "", number))
			.collect(Collectors.joining("", "package com.example; public class Service" + index + " {",
					"private int count(String text) { return text.length(); } }"));
	}

}
