package io.distributedlock.sample;

import java.io.IOException;
import java.time.Duration;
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
			browser.findElement(By.linkText("payment:1007")).click();
			awaitUrl("id=payment");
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
	@ValueSource(strings = { "R&D #1+2", "50%", "\"><img src=x>" })
	void keyIsFoundThroughTheFieldAndThroughItsLink(String key) {
		Lease lease = hold(LockRequest.of("stock", key));
		try {
			browser.findElement(By.id("id")).sendKeys("stock:" + key + Keys.ENTER);
			awaitUrl("id=stock");
			assertThat(text()).contains("Lookup of stock:" + key, "The lock is held");
			assertThat(browser.findElement(By.id("id")).getDomProperty("value")).isEqualTo("stock:" + key);
			assertThat(browser.findElements(By.tagName("img"))).isEmpty();

			browser.get(this.page);
			browser.findElement(By.linkText("stock:" + key)).click();
			awaitUrl("id=stock");
			assertThat(text()).contains("Lookup of stock:" + key, "The lock is held");
		}
		finally {
			lease.release();
		}
	}

	@Test
	void percentSignCanBeTypedIntoTheAddress() {
		Lease lease = hold(LockRequest.of("stock", "50%"));
		try {
			browser.get(this.page + "?id=stock:50%");
			assertThat(text()).contains("Lookup of stock:50%", "The lock is held");
		}
		finally {
			lease.release();
		}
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
