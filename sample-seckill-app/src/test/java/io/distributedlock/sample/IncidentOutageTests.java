package io.distributedlock.sample;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.incident.Breaches;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.chrome.ChromeDriver;

import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests in a browser what the incident page shows during and after outages of Redis.
 */
@Tag("all")
class IncidentOutageTests {

	private static final String TIME = "\\d{4}-[\\d-]+T[\\d:]+Z";

	private static final String ONGOING = "Store 'redis' has been unavailable since " + TIME;

	private static final String ENDED = "Store 'redis' was unavailable (from " + TIME + " to|at) " + TIME;

	private static final String LOST = "This instance lost \\d+ locks (from " + TIME + " to|at) " + TIME;

	private static final int HOLDERS = 19;

	private static final int PHONE_HEIGHT = 844;

	private static ChromeDriver browser;

	@BeforeAll
	static void openBrowser() {
		browser = Chromium.open();
	}

	@AfterAll
	static void closeBrowser() {
		if (browser != null) {
			browser.quit();
		}
	}

	/** The steps share the servers, which take seconds to start. */
	@Test
	void outagesAndLossesAreShownWithTheirTimes(@TempDir Path temp) throws Exception {
		Path directory = temp.toRealPath();
		try (Instances instances = new Instances()) {
			ConfigurableApplicationContext shop = instances.start(new Class<?>[] { SeckillApplication.class },
					directory.toString(), "seckill.statistics-cron=0 0 0 1 1 *");
			browser.get(Instances.client(shop).base() + "/actuator/locks/index.html");
			frozenRedisIsShownWithoutAnyLockCall(directory);
			List<Lease> leases = holdLocks(shop.getBean(LockTemplate.class));
			Instances.whileRedisIsStopped(directory, IncidentOutageTests::lossesAreShownDuringTheOutage);
			restartIsShownWithTheLosses();
			endOfTheHoldersIsShownAfterTheInvestigation(shop.getBean(Breaches.class), leases);
		}
	}

	private static void frozenRedisIsShownWithoutAnyLockCall(Path directory) {
		Instances.whileFrozen(directory, List.of("redis"), () -> {
			browser.navigate().refresh();
			assertThat(text(".alerts")).containsPattern(ONGOING);
			assertThat(text("body")).contains("STORE_OUT");
		});
		reloadUntil(() -> assertThat(text(".alerts")).containsPattern(ENDED).doesNotContainPattern(ONGOING));
	}

	private static List<Lease> holdLocks(LockTemplate locks) {
		LockOwner owner = LockOwner.create("worker");
		return IntStream.range(0, HOLDERS)
			.mapToObj((i) -> locks.acquire(LockRequest.of("export", i).withOwner(owner)))
			.toList();
	}

	private static void lossesAreShownDuringTheOutage() {
		reloadUntil(() -> assertThat(text("body")).contains("Lock-loss reports: " + HOLDERS));
		assertThat(text(".alerts")).containsPattern(ONGOING).containsPattern(LOST);
	}

	private static void restartIsShownWithTheLosses() throws IOException {
		reloadUntil(() -> assertThat(text("body")).contains("SERVER_RESTARTED"));
		assertThat(text("body")).contains("Holders may have lost their locks").doesNotContain("restored their locks");
		assertThat(text(".alerts")).containsPattern(ENDED).containsPattern(LOST).doesNotContainPattern(ONGOING);
		assertThat(browser.findElements(By.tagName("summary"))).hasSize(1);
		assertThat(text("summary")).contains("EXPIRED: 19 locks", "19 still running");
		Chromium.assertFitsPhoneAndDesktop(browser, "incident-outage");
		assertThat(Chromium.topOnAPhone(browser, By.xpath("//h2[starts-with(., 'Findings')]")))
			.isLessThan(PHONE_HEIGHT);
	}

	private static void endOfTheHoldersIsShownAfterTheInvestigation(Breaches reports, List<Lease> leases)
			throws IOException {
		// This stops the investigations, which otherwise end after five minutes.
		reports.close();
		leases.forEach(Lease::release);
		browser.navigate().refresh();
		browser.findElement(By.tagName("summary")).click();
		assertThat(text("details")).contains("export:18", "because of an outage", ", ended")
			.doesNotContain("still running");
		Chromium.assertFitsPhoneAndDesktop(browser, "incident-reports");
	}

	private static void reloadUntil(Runnable assertion) {
		Awaitility.await()
			.atMost(Duration.ofSeconds(40))
			.pollInterval(Duration.ofMillis(300))
			.pollInSameThread()
			.untilAsserted(() -> {
				browser.navigate().refresh();
				assertion.run();
			});
	}

	private static String text(String selector) {
		return browser.findElement(By.cssSelector(selector)).getText();
	}

}
