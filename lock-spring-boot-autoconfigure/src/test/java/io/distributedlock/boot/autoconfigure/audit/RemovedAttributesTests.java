package io.distributedlock.boot.autoconfigure.audit;

import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Map;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ContextConsumer;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests classes that were compiled against an annotation with the attribute {@code keep}.
 */
class RemovedAttributesTests {

	private static final String HEADER = """
			import java.lang.annotation.*;
			import io.distributedlock.spring.*;
			import org.springframework.core.annotation.AliasFor;
			""";

	private static final String ANNOTATION = """
			package io.distributedlock.spring;
			import java.lang.annotation.*;
			@Retention(RetentionPolicy.RUNTIME)
			@Repeatable(DistributedLocks.class)
			public @interface DistributedLock {
				String name() default "";
				String keep() default "";
			}
			""";

	@TempDir
	Path directory;

	@ParameterizedTest
	@ValueSource(strings = { """
			public class Shop { @DistributedLock(name = "a", keep = "true") public void pay() {} }
			""", """
			public class Shop { @DistributedLock(name = "a", keep = "${keep:false}") public void pay() {} }
			""", """
			@DistributedLock(name = "a", keep = "true") public class Shop { public void pay() {} }
			""", """
			public class Shop {
				@DistributedLock(name = "a") @DistributedLock(name = "b", keep = "true") public void pay() {}
			}
			""", """
			interface Payments { @DistributedLock(name = "a", keep = "true") void pay(); }
			public class Shop implements Payments { public void pay() {} }
			""", """
			@Retention(RetentionPolicy.RUNTIME) @DistributedLock(name = "a", keep = "true") @interface Once {}
			@Retention(RetentionPolicy.RUNTIME) @Once @interface Payment {}
			public class Shop { @Payment public void pay() {} }
			""" })
	void compiledAttributeFailsStartup(String source) throws IOException {
		start(source, (context) -> assertThat(AuditedApplications.errors(context))
			.contains("compiled with the attribute 'keep'", "keepFor"));
	}

	@Test
	void aliasOfTheAttributeFailsStartup() throws IOException {
		String source = """
				@Retention(RetentionPolicy.RUNTIME) @DistributedLock(name = "a") @interface Once {
					@AliasFor(annotation = DistributedLock.class, attribute = "keep") String value();
				}
				public class Shop { @Once("true") public void pay() {} }
				""";
		start(source, (context) -> assertThat(context).getFailure().hasStackTraceContaining("'keep'"));
	}

	@ParameterizedTest
	@ValueSource(strings = { """
			public class Shop { @DistributedLock(name = "keep", keep = "") public void keep() {} }
			""", """
			@Retention(RetentionPolicy.RUNTIME) @interface Audited { String keep(); }
			public class Shop { @Audited(keep = "true") @DistributedLock(name = "a") public void pay() {} }
			""" })
	void otherUsesOfTheNameAreAccepted(String source) throws IOException {
		start(source, (context) -> assertThat(context).hasNotFailed());
	}

	private void start(String source, ContextConsumer<AssertableApplicationContext> check) throws IOException {
		try (URLClassLoader loader = GeneratedClasses
			.compile(Map.of("DistributedLock", ANNOTATION, "Shop", HEADER + source), this.directory)) {
			AuditedApplications.runner()
				.withClassLoader(loader)
				.withBean(ClassUtils.resolveClassName("Shop", loader))
				.run(check);
		}
	}

}
