package io.distributedlock.sample;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.Lease;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.support.ui.ExpectedConditions;
import org.openqa.selenium.support.ui.WebDriverWait;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.web.server.LocalServerPort;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the library's incident page in a browser, starting from the sample's link.
 */
@SeckillTest
@Tag("all")
class IncidentPageTests {

	private static ChromeDriver browser;

	@Autowired
	private LockTemplate locks;

	private String page;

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

	@BeforeEach
	void followTheLinkOfTheSample(@LocalServerPort int port) {
		browser.get(new Client(port).base() + "/");
		browser.findElement(By.linkText("Incident page")).click();
		awaitUrl("/actuator/locks/index.html");
		this.page = browser.getCurrentUrl();
	}

	@Test
	void holdersWaitersAndRemediesFitOnAPhone() throws IOException {
		LockRequest stock = LockRequest.of("stock", "lamp").withWaitTime(Duration.ofMinutes(1));
		LockRequest payment = LockRequest.of("payment", "1007").withWaitTime(Duration.ZERO);
		this.locks.executeWithoutResult(payment.withKeepFor(Duration.ofMinutes(1)), Lease::assertHeld);
		assertThat(this.locks.tryAcquire(payment)).isEmpty();
		Lease holder = hold(stock);
		Lease longKey = hold(LockRequest.of("export", "0123456789abcdef".repeat(4)));
		CompletableFuture<Lease> waiter = this.locks.acquireAsync(stock);
		try {
			browser.get(this.page);
			assertThat(text()).contains("Remedy", "Waiting: 1", "worker-1", "kept after an earlier call");
			Chromium.assertFitsPhoneAndDesktop(browser, "incident");
			lookUp("payment", "1007");
			assertThat(text()).contains("Lookup of payment:1007", "keeps its key", "Period");
			Chromium.assertFitsPhoneAndDesktop(browser, "incident-lookup");
		}
		finally {
			longKey.release();
			holder.release();
			waiter.join().release();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "R&D #1+2", "50%deal", "a:b", "\"></textarea><img src=x>" })
	void keyIsFoundThroughTheFormAndThroughItsLink(String key) {
		try (Lease _ = hold(LockRequest.of("stock", key))) {
			lookUp("stock", key);
			assertThat(text()).contains("Lookup of stock:" + key, "The lock is held");
			assertThat(browser.findElement(By.name("key")).getDomProperty("value")).isEqualTo(key);
			assertThat(browser.findElements(By.tagName("img"))).isEmpty();

			followLink("stock:" + key);
			assertThat(text()).contains("Lookup of stock:" + key, "The lock is held");
		}
	}

	@Test
	void freeLockIsNotConfusedWithASimilarLockThatIsHeld() {
		try (Lease _ = hold(LockRequest.of("stock", "gift+wrap"))) {
			lookUp("stock", "gift wrap");
			assertThat(text()).contains("Lookup of stock:gift wrap", "The lock is not held")
				.doesNotContain("Owner on this instance");
			browser.get(this.page + "?id=stock:gift%20wrap");
			assertThat(text()).contains("Lookup of stock:gift wrap", "The lock is not held");
		}
	}

	@Test
	void encodedIdSelectsItsLockWhileASimilarLockIsHeld() {
		try (Lease colon = hold(LockRequest.of("stock", "a:b"));
				Lease escape = hold(LockRequest.of("stock", "a%3Ab"))) {
			for (Lease lease : List.of(colon, escape)) {
				browser.get(this.page + "?id=" + URLEncoder.encode(lease.key().id(), StandardCharsets.UTF_8));
				assertThat(text()).contains("Lookup of " + lease.key().toDisplayString(), "The lock is held");
			}
		}
	}

	@Test
	void linkOfAHashedKeyWorksAlthoughThisInstanceDoesNotHoldIt() {
		LockRequest export = LockRequest.of("export", "x".repeat(2000)).withWaitTime(Duration.ZERO);
		this.locks.executeWithoutResult(export.withKeepFor(Duration.ofMinutes(1)), Lease::assertHeld);
		assertThat(this.locks.tryAcquire(export)).isEmpty();
		followLink(export.key().id());
		assertThat(text()).contains("Lookup of " + export.key().id(), "keeps its key");
	}

	@Test
	void nameWithoutAKeyIsNotReportedAsNotHeld() {
		try (Lease _ = hold(LockRequest.of("stock", "eu", 7))) {
			lookUp("stock", "");
			assertThat(text()).contains("No key was specified", "may be held").doesNotContain("not held");
			lookUp("stock", "eu\n7");
			assertThat(text()).contains("Lookup of stock:eu:7", "The lock is held");
		}
	}

	private void lookUp(String name, String key) {
		browser.get(this.page);
		browser.findElement(By.name("name")).sendKeys(name + Keys.TAB + key + Keys.TAB + Keys.ENTER);
		awaitUrl("name=" + name);
	}

	private void followLink(String text) {
		browser.get(this.page);
		browser.findElement(By.linkText(text)).click();
		awaitUrl("id=");
	}

	private Lease hold(LockRequest request) {
		return this.locks.acquire(request.withOwner(LockOwner.create("worker-1")));
	}

	private static String text() {
		return browser.findElement(By.tagName("body")).getText();
	}

	private static void awaitUrl(String part) {
		new WebDriverWait(browser, Duration.ofSeconds(30), Duration.ofMillis(100))
			.until(ExpectedConditions.urlContains(part));
	}

}
