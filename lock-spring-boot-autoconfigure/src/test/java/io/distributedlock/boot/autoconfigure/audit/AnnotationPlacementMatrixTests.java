package io.distributedlock.boot.autoconfigure.audit;

import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.support.AopUtils;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Wherever an annotation is placed, and with either kind of proxy, a call holds exactly
 * the declared locks or the application does not start.
 * <p>
 * Each cell has the hierarchy {@code Bean extends Base extends Top} and
 * {@code Bean implements Api, Other}, with {@code Api extends Mid extends Root}. The
 * package and the further annotation of a cell are chosen with a fixed seed.
 */
@ExtendWith(OutputCaptureExtension.class)
@Tag("gate")
class AnnotationPlacementMatrixTests {

	private static final List<Cell> CELLS = cells(new Random(Seeds.fixed(26)));

	private static URLClassLoader loader;

	@BeforeAll
	static void compile(@TempDir Path directory) throws IOException {
		loader = GeneratedClasses.compile(CELLS.stream().collect(Collectors.toMap(Cell::name, Cell::source)),
				directory);
	}

	@AfterAll
	static void closeLoader() throws IOException {
		loader.close();
	}

	private static List<Cell> cells(Random random) {
		List<Cell> cells = new ArrayList<>();
		for (Site site : Site.values()) {
			for (Form form : Form.values()) {
				for (int flags = 0; flags < 8; flags++) {
					Cell cell = new Cell("Cell" + cells.size(), site, form, (flags & 1) != 0, (flags & 2) != 0,
							(flags & 4) != 0, Further.values()[random.nextInt(3)],
							(random.nextInt(4) == 0) ? "org.springframework.samples" : "com.example");
					if (site != Site.Bean || cell.onType() || !cell.inherited()) {
						cells.add(cell);
					}
				}
			}
		}
		return cells;
	}

	@ParameterizedTest(name = "proxy-target-class={0}")
	@ValueSource(booleans = { true, false })
	void everyEffectivePlacementIsLocked(boolean proxyTargetClass, CapturedOutput output) {
		assertThat(CELLS).hasSize(184);
		List<Cell> cells = CELLS.stream().filter((cell) -> !cell.isRejected()).toList();
		application(cells, proxyTargetClass).run((context) -> {
			List<String> failures = new ArrayList<>();
			for (Cell cell : cells) {
				Object bean = context.getBean(cell.name());
				assertThat(AopUtils.isCglibProxy(bean)).isEqualTo(proxyTargetClass);
				List<Object> held = call(cell, bean);
				if (!held.equals(List.of(cell.locks()))) {
					failures.add(cell + " holds " + held);
				}
			}
			assertThat(failures).as("%d failed cells", failures.size()).isEmpty();
			assertThat(AuditedApplications.warnings(output)).isEmpty();
		});
	}

	@ParameterizedTest(name = "proxy-target-class={0}")
	@ValueSource(booleans = { true, false })
	void everyOtherPlacementFailsStartup(boolean proxyTargetClass) {
		List<Cell> cells = CELLS.stream().filter(Cell::isRejected).toList();
		application(cells, proxyTargetClass).run((context) -> assertThat(AuditedApplications.errors(context))
			.contains(cells.stream().map((cell) -> cell.name() + "$").toList()));
	}

	private static ApplicationContextRunner application(List<Cell> cells, boolean proxyTargetClass) {
		return AuditedApplications.runner()
			.withClassLoader(loader)
			.withPropertyValues("spring.aop.proxy-target-class=" + proxyTargetClass)
			.withInitializer((context) -> cells
				.forEach((cell) -> ((GenericApplicationContext) context).registerBean(cell.name(), cell.type("Bean"))));
	}

	// The distinct results of calls through every type that declares the method.
	private static List<Object> call(Cell cell, Object bean) throws ReflectiveOperationException {
		List<Object> results = new ArrayList<>();
		for (String type : List.of("Bean", "Root", "Api", "Other")) {
			for (Method method : cell.type(type).getMethods()) {
				if (method.getName().equals("sell") && cell.type(type).isInstance(bean)) {
					results.add(method.invoke(bean, "tea"));
				}
			}
		}
		return results.stream().distinct().toList();
	}

	enum Site {

		Bean, Base, Top, Api, Mid, Root

	}

	enum Form {

		DIRECT, COMPOSED, TWO_COMPOSED, REPEATED

	}

	enum Further {

		NONE, ON_UNRELATED_INTERFACE, ON_SUPERTYPE

	}

	record Cell(String name, Site site, Form form, boolean onType, boolean inherited, boolean generic, Further further,
			String packageName) {

		// An annotation on a class does not cover the methods that the class inherits.
		boolean isRejected() {
			return this.site == Site.Bean && this.inherited;
		}

		List<String> locks() {
			List<String> locks = new ArrayList<>(List.of("a:tea"));
			if (this.form == Form.TWO_COMPOSED || this.form == Form.REPEATED) {
				locks.add("b:tea");
			}
			if (this.further == Further.ON_UNRELATED_INTERFACE && this.site != Site.Bean) {
				locks.add("other:tea");
			}
			return locks;
		}

		Class<?> type(String nested) {
			return ClassUtils.resolveClassName(this.packageName + "." + this.name + "$" + nested, loader);
		}

		String source() {
			String parameter = this.generic ? "T" : "String";
			String body = "{ return io.distributedlock.boot.autoconfigure.audit.AuditedApplications.heldLocks(); }";
			String abstractMethod = "abstract Object sell(" + parameter + " id);";
			String concreteMethod = "Object sell(String id) " + body;
			return Stream
				.of("package " + this.packageName + ";", "import io.distributedlock.spring.DistributedLock;",
						"import java.lang.annotation.*;", "public class " + this.name + " {", composed("a"),
						composed("b"), composed("other"), type("Root", "interface Root<T>", abstractMethod, true),
						type("Mid", "interface Mid<T> extends Root<T>", abstractMethod, false),
						type("Api", "interface Api extends Mid<String>", "Object sell(String id);", false),
						type("Other", "interface Other<T>", abstractMethod, true),
						type("Top", "abstract static class Top<T>", abstractMethod, false),
						type("Base", "abstract static class Base extends Top<String>", concreteMethod, this.inherited),
						type("Bean", "static class Bean extends Base implements Api, Other<String>", concreteMethod,
								!this.inherited),
						"}")
				.collect(Collectors.joining("\n"));
		}

		private String type(String type, String header, String method, boolean alwaysDeclared) {
			String annotations = annotations(type);
			boolean declared = alwaysDeclared || (!this.onType && !annotations.isEmpty());
			return "%s public %s { %s }".formatted(this.onType ? annotations : "", header,
					declared ? (this.onType ? "" : annotations) + " public " + method : "");
		}

		private String annotations(String type) {
			if (type.equals(this.site.name())) {
				boolean two = this.form == Form.TWO_COMPOSED || this.form == Form.REPEATED;
				return (two ? annotation("b") : "") + annotation("a");
			}
			String furtherType = switch (this.further) {
				case NONE -> "";
				case ON_UNRELATED_INTERFACE -> "Other";
				case ON_SUPERTYPE -> switch (this.site) {
					case Bean, Base -> "Top";
					case Api, Mid -> "Root";
					case Top, Root -> "";
				};
			};
			return (type.equals(furtherType) && !isRejected()) ? annotation("other") : "";
		}

		private String annotation(String lock) {
			return (this.form == Form.DIRECT || this.form == Form.REPEATED) ? direct(lock) : "@Locks_" + lock + " ";
		}

		private static String composed(String lock) {
			return "@Retention(RetentionPolicy.RUNTIME) " + direct(lock) + "@interface Locks_" + lock + " {}";
		}

		private static String direct(String lock) {
			return "@DistributedLock(name = \"" + lock + "\", key = \"#id\") ";
		}

	}

}
