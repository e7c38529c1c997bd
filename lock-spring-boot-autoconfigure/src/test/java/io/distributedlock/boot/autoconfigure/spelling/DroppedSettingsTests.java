package io.distributedlock.boot.autoconfigure.spelling;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.Lock;

import io.distributedlock.LockInspector;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests that a setting either takes effect or is reported.
 */
@ExtendWith(OutputCaptureExtension.class)
@Tag("all")
class DroppedSettingsTests {

	private static final String LOCKS = "distributed-lock.locks";

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
				DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
		.withPropertyValues("distributed-lock.store=memory")
		.withBean(OrderService.class);

	/** Adds a property source below the environment variables and earlier files. */
	private static ApplicationContextRunner withFile(ApplicationContextRunner runner, Map<String, Object> properties) {
		return runner.withInitializer((context) -> context.getEnvironment()
			.getPropertySources()
			.addLast(new MapPropertySource("file" + context.getEnvironment().getPropertySources().size(), properties)));
	}

	private ApplicationContextRunner withVariables(Map<String, Object> variables) {
		String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
		return this.runner.withInitializer((context) -> context.getEnvironment()
			.getPropertySources()
			.replace(name, new SystemEnvironmentPropertySource(name, variables)));
	}

	private static LockSettings settingsOfBuy(ApplicationContext context) {
		return context.getBean(LockInspector.class).settingsInForce().get("OrderService.buy");
	}

	@Test
	void environmentVariableOverridesEntryInBrackets(CapturedOutput output) {
		withFile(withVariables(Map.of("DISTRIBUTEDLOCK_LOCKS_ORDERSERVICEBUY_TTL", "11s")),
				Map.of(LOCKS + "[OrderService.buy].ttl", "20s", LOCKS + "[OrderService.buy].wait-time", "${wait:9s}"))
			.run((context) -> {
				assertThat(settingsOfBuy(context).ttl()).hasSeconds(11);
				assertThat(settingsOfBuy(context).waitTime()).hasSeconds(9);
			});
		assertThat(output).doesNotContain("orderservicebuy", "ORDERSERVICEBUY");
	}

	@Test
	void eachSettingComesFromTheFirstSourceThatHasItInAnySpelling() {
		List<String> settings = List.of("ttl", "wait-time", "leak-detection-threshold", "needs.max-wait");
		Random random = new Random(Seeds.fixed(8));
		for (int round = 0; round < 25; round++) {
			List<String> spellings = List.of(".order-service-buy", ".orderServiceBuy", ".order_service_buy",
					random.nextBoolean() ? "[OrderService.buy]" : "[order-service-buy]");
			Map<String, Duration> expected = new HashMap<>();
			ApplicationContextRunner configured = this.runner;
			for (int source = 0; source < 4; source++) {
				Map<String, Object> file = new HashMap<>();
				for (String setting : settings) {
					if (source == 3 || random.nextInt(3) == 0) {
						Duration value = Duration.ofSeconds(10 + random.nextInt(1000));
						file.put(LOCKS + spellings.get(random.nextInt(4)) + "." + setting, value.toString());
						expected.putIfAbsent(setting, value);
					}
				}
				configured = withFile(configured, file);
			}
			configured.run((context) -> {
				DistributedLockProperties.Lock lock = context.getBean(DistributedLockProperties.class)
					.entryFor("OrderService.buy")
					.orElseThrow();
				assertThat(new Duration[] { lock.ttl(), lock.waitTime(), lock.leakDetectionThreshold(),
						lock.needs().maxWait() })
					.containsExactlyElementsOf(settings.stream().map(expected::get).toList());
			});
		}
	}

	@Test
	void conflictWithinOneSourceIsReportedAndTheExactSpellingWins(CapturedOutput output) {
		this.runner.withPropertyValues(LOCKS + ".order-service-buy.ttl=20s", LOCKS + "[OrderService.buy].ttl=9s")
			.run((context) -> assertThat(settingsOfBuy(context).ttl()).hasSeconds(9));
		assertThat(output).contains("set the same property of the same lock to different values");
	}

	@Test
	@Tag("gate")
	void spellingsThatCannotBeCombinedDoNotPreventStartup(CapturedOutput output) {
		this.runner.withPropertyValues(LOCKS + ".order-service-buy.shed=true", LOCKS + "[OrderService.buy].fair=true")
			.run((context) -> assertThat(settingsOfBuy(context).fair()).isTrue());
		assertThat(output).contains("cannot be combined", "wait times are not predicted");
	}

	@Test
	void namesThatCouldBeDifferentLocksAreReportedWithARemedyThatWorks(CapturedOutput output) {
		this.runner.withPropertyValues(LOCKS + "[order.sync].permits=5", LOCKS + "[order-sync].ttl=9s")
			.run((context) -> assertThat(context.getBean(LockEngine.class).settings("order-sync").permits()).isOne());
		assertThat(output).doesNotContain("are treated as one lock");
		this.runner.withPropertyValues(LOCKS + "[order.sync].permits=5", LOCKS + ".order-sync.ttl=9s")
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).contains(LOCKS + ".order-sync and " + LOCKS + "[order.sync] are treated as one lock");
	}

	@ParameterizedTest
	@CsvSource({ ".stock=true, .stock.ttl=10s", ".库存-a.ttl=10s, [a].permits=2" })
	@Tag("gate")
	void unusualEntriesThatSpringBootBindsDoNotPreventStartup(String first, String second) {
		this.runner.withPropertyValues(LOCKS + first, LOCKS + second)
			.run((context) -> assertThat(context).hasNotFailed());
	}

	@Test
	void differentNamesInBracketsStaySeparate(CapturedOutput output) {
		this.runner.withPropertyValues(LOCKS + "[Order.serviceBuy].permits=5", LOCKS + "[OrderService.buy].ttl=9s")
			.run((context) -> assertThat(settingsOfBuy(context).permits()).isOne());
		assertThat(output).contains("does not use all settings in " + LOCKS + "[Order.serviceBuy].*");
	}

	@ParameterizedTest
	@ValueSource(strings = { "order-import", "order.import", "orderImport" })
	@Tag("gate")
	void environmentVariableAppliesToLockOfTemplate(String name) {
		withVariables(Map.of("DISTRIBUTEDLOCK_LOCKS_ORDERIMPORT_TTL", "11s",
				"DISTRIBUTEDLOCK_LOCKS_ORDERIMPORT_MAXHOLD", "2m"))
			.run((context) -> {
				Lock lock = context.getBean(LockTemplate.class).asLock(LockRequest.of(name));
				lock.lock();
				lock.unlock();
				LockSettings settings = context.getBean(LockInspector.class).settingsInForce().get(name);
				assertThat(settings.ttl()).hasSeconds(11);
				assertThat(settings.maxHold()).hasMinutes(2);
			});
	}

	@Test
	void storeNamesAndCombinedSpellingsTolerateCapitalsAndBlanks() {
		withFile(withVariables(Map.of("DISTRIBUTEDLOCK_LOCKS_ORDERSERVICEBUY_TTL", "11s ")),
				Map.of(LOCKS + "[OrderService.buy].store", "MEMORY "))
			.withPropertyValues("distributed-lock.store=Memory")
			.run((context) -> {
				context.getBean(OrderService.class).buy();
				assertThat(settingsOfBuy(context).ttl()).hasSeconds(11);
				assertThat(settingsOfBuy(context).store()).isEqualTo("memory");
			});
	}

	@ParameterizedTest
	@CsvSource({ "max-hold=60, true", "max-hold=3600, true", "locks.pay.keep-for=600, true",
			"locks.pay.keep-for=86400, true", "locks.pay.min-hold=30, true", "ttl=600, true", "wait-time=5, true",
			"shutdown.timeout=${unset:30}, true", "leak-detection-threshold=60, true", "command-timeout=2, true",
			"locks.pay.needs.max-wait=3, true", "max-hold=60ms, false", "ttl=30000, true", "wait-time=0, false",
			"wait-time=500, true", "handoff.time=50, true", "handoff.leases=5, false" })
	void durationWithoutUnitIsReportedUnlessZero(String setting, boolean reported, CapturedOutput output) {
		this.runner.withPropertyValues("distributed-lock." + setting)
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(output.getAll().matches("(?s).*" + setting.split("=")[0] + " is \\d+ without a unit.*"))
			.isEqualTo(reported);
	}

	@Test
	void environmentVariableWithoutUnitIsReported(CapturedOutput output) {
		withVariables(Map.of("DISTRIBUTEDLOCK_MAXHOLD", "60")).run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).contains("distributed-lock.max-hold is 60 without a unit", "Write 60s for seconds");
	}

	@ParameterizedTest
	@ValueSource(strings = { "distributed-locks", "spring.distributed-lock", "distributed.lock", "distribute-lock",
			"spring.distributedLocks" })
	void misspeltPrefixIsReported(String prefix, CapturedOutput output) {
		this.runner.withPropertyValues(prefix + ".locks.stock.wait-time=1s")
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).contains("Did you mean 'distributed-lock.locks.stock.wait-time'?");
	}

	@ParameterizedTest
	@CsvSource({ "DISTRIBUTEDLOCKS_TTL, DISTRIBUTEDLOCK_TTL",
			"SPRING_DISTRIBUTED_LOCK_WAIT_TIME, DISTRIBUTEDLOCK_WAITTIME",
			"DISTRIBUTEDLOCK_MAX_HOLD, DISTRIBUTEDLOCK_MAXHOLD", "DISTRIBUTEDLOCK_LEASETIME, DISTRIBUTEDLOCK_TTL",
			"DISTRIBUTEDLOCK_LOCKS_PAY_MAX_HOLD, DISTRIBUTEDLOCK_LOCKS_PAY_MAXHOLD" })
	void variableIsReportedWithTheOneThatMeansTheSame(String variable, String meant, CapturedOutput output) {
		withVariables(Map.of(variable, "10s")).run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).contains(variable + " has no effect. Did you mean " + meant + "?");
	}

	@Test
	void propertiesOfOtherLibrariesAreNotReported(CapturedOutput output) {
		withVariables(Map.of("DISTRIBUTED_LOCK_TTL", "20s", "DISTRIBUTED_LOCKS_SERVICE_HOST", "host"))
			.withUserConfiguration(OtherLibrary.class)
			.withPropertyValues("distributed-locks.ttl=1s", "app.distributed-lock.ttl=1s", "distributed-cache.ttl=1s",
					"distributed.lock.enabled=true", "distributed.lock.type=redis", "distributed.lock.address=host",
					"lock4j.expire=3000")
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).doesNotContain("Did you mean");
	}

	@ParameterizedTest
	@CsvSource({ "lease-time, ttl", "lockWatchdogTimeout, ttl", "expire, ttl", "acquire-timeout, wait-time",
			"default-lock-at-most-for, max-hold", "locks.pay.lock-at-least-for, locks.pay.min-hold",
			"locks.pay.wait, locks.pay.wait-time", "locks.pay.leaseTime, locks.pay.ttl", "stock.ttl, locks.stock.ttl",
			"lock.stock.lease-time, locks.stock.ttl", "lock-key-prefix, redis.prefix", "jdbc.table-name, jdbc.table",
			"locks.pay.critical, locks.pay.needs.critical", "locks.pay.name,", "locks.pay.hold-time,", "redis.ttl,",
			"shutdwon.colour,", "handof,", "locks.pay.man-hold-x,", "keep-for," })
	void suggestionExistsAndMeansTheSame(String typed, String meant, CapturedOutput output) {
		this.runner.withPropertyValues("distributed-lock." + typed + "=10s").run((context) -> {
			String report = output.getAll() + context.getStartupFailure();
			assertThat(report).contains("There is no property");
			if (meant != null) {
				assertThat(report).contains("Did you mean 'distributed-lock." + meant + "'?");
			}
			else {
				assertThat(report).doesNotContain("Did you mean");
			}
		});
	}

	@Test
	void nonAsciiNameWithoutBracketsIsExplained(CapturedOutput output) {
		this.runner.withPropertyValues(LOCKS + ".订单.ttl=10s")
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("Write '" + LOCKS + "[订单].ttl'"));
		this.runner.withPropertyValues(LOCKS + ".größe.ttl=10s").run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).contains("removes the non-ASCII characters");
		this.runner.withPropertyValues(LOCKS + "[订单].ttl=10s")
			.run((context) -> assertThat(context.getBean(DistributedLockProperties.class).entryFor("订单")).isPresent());
	}

	@Test
	void missingLockNameIsExplained() {
		this.runner.withPropertyValues(LOCKS + ".ttl=10s")
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("Write the name of the lock"));
	}

	static class OrderService {

		@DistributedLock
		public void buy() {
		}

	}

	@EnableConfigurationProperties(OtherProperties.class)
	static class OtherLibrary {

	}

	@ConfigurationProperties("distributed-locks")
	record OtherProperties(Duration ttl) {
	}

}
