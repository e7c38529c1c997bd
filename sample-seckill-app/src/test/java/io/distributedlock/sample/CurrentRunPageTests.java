package io.distributedlock.sample;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.By;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.WindowType;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.support.ui.WebDriverWait;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests in a browser that the page displays the server's single current run, and names
 * the cause if a run cannot start.
 */
@SeckillTest
@Tag("all")
class CurrentRunPageTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(60);

	private static ChromeDriver browser;

	@Autowired
	private LockTemplate locks;

	private Client shop;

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
	void openPage(@LocalServerPort int port) {
		this.shop = new Client(port);
		openDetails();
	}

	@AfterEach
	void endRun() {
		Awaitility.await().atMost(TIMEOUT).until(() -> {
			this.shop.get("/api/runs")
				.as(200)
				.valueStream()
				.limit(1)
				.forEach((test) -> this.shop.delete("/api/runs/" + test.get("id").asString()));
			return isIdle();
		});
	}

	@Test
	void loadTestExcludesTheSaleSurvivesAReloadAndIsListedAsStopped() {
		startLongTest("stopped");
		String id = text("#run-title").split(",")[0];
		await(() -> text("#start").contains("disabled while a load test is running"));
		find("#start .go").click();
		this.shop.post("/api/scenarios/start", "{}").asProblem(409, "run-in-progress");
		browser.navigate().refresh();
		await(() -> text("#run-title").startsWith(id + ", with the lock, product stopped"));
		find("#cancel").click();
		await(() -> text("#history").startsWith(id + " stopped "));
		assertThat(browser.findElements(By.cssSelector("#history tr:first-child .good"))).isEmpty();
	}

	@Test
	void reloadShowsTheRunningScenarioAndThenItsResult() {
		find("#tab-double-submit").click();
		find("#double-submit .go").click();
		Awaitility.await().atMost(TIMEOUT).until(() -> !isIdle());
		browser.navigate().refresh();
		await(() -> !find("#double-submit .status").getDomProperty("textContent").isEmpty());
		// One script reads the state and clicks, so that the run cannot end in between.
		Object consistent = browser.executeScript("""
				if (document.querySelector('#double-submit .status').textContent === 'Done.') {
					return true;
				}
				const other = document.querySelector('#transfer .go');
				other.click();
				return other.ariaDisabled === 'true' && !document.getElementById('double-submit').hidden;""");
		assertThat(consistent).isEqualTo(true);
		find("#tab-double-submit").click();
		await(() -> text("#double-submit .status").equals("Done."));
		assertThat(text("#double-submit [data-variant=locked]")).contains("✓ correct", "500 orders for 500 forms");
		assertThat(this.shop.get("/api/scenarios").as(200).get("scenarios").has("transfer")).isFalse();
	}

	@Test
	void secondWindowShowsTheSaleAndCannotResetItsStock() {
		String firstWindow = browser.getWindowHandle();
		browser.switchTo().newWindow(WindowType.WINDOW);
		openDetails();
		String secondWindow = browser.getWindowHandle();
		// The sale waits for this lease before it sets the stock.
		Lease delay = this.locks.acquireAsync(LockRequest.of("stock", "42")).join();
		try {
			browser.switchTo().window(firstWindow);
			find("#start .go").click();
			browser.switchTo().window(secondWindow);
			await(() -> text("#start .status").startsWith("Running") && !find("#set-stock").isEnabled());
			assertThat(text("#busy")).contains("when the current run has ended");
			assertThat(resetStock().asProblem(409, "run-in-progress").get("detail").asString())
				.contains("The scenario 'start' is running");
		}
		finally {
			delay.release();
			browser.switchTo().window(secondWindow).close();
			browser.switchTo().window(firstWindow);
		}
		Awaitility.await().atMost(TIMEOUT).until(() -> resetStock().status() == 200);
		await(() -> text("#start .status").equals("Done."));
		assertThat(text("#start [data-variant=locked]")).contains("✓ correct", "100 sold of 100");
	}

	@Test
	void labelsBelongToTheRunningTest() throws IOException {
		find("#set-stock").click();
		await(() -> text("#message").contains("was reset"));
		startLongTest("running");
		fill("#product", "edited");
		assertThat(List.of(text("#lock-name"), text("#sale-product"), text("#message")))
			.containsExactly("stock:running", "running", "");
		assertThat(text("#run-note")).isEqualTo("Every order acquires the lock first.");
		Chromium.assertFitsPhoneAndDesktop(browser, "details-running");
		find("#cancel").click();
		await(() -> text("#lock-name").equals("stock:edited") && find("#run-locked").isEnabled());

		this.shop.post("/api/runs", "{\"users\": 1, \"lock\": false}").as(201);
		await(() -> text("#run-note").contains("without the lock") && text("#lock-name").equals("stock:42"));
	}

	@Test
	void historyShowsThatAllRequestsHaveFailed() throws IOException {
		try (ClosingServer target = new ClosingServer()) {
			fill("#users", "4");
			fill("#targets", target.address());
			find("#run-locked").click();
			await(() -> text("#history").matches("(?s)\\d+ failed .*") && text("#failure").contains(target.address()));
		}
		assertThat(browser.findElements(By.cssSelector("#history tr:first-child .good"))).isEmpty();
	}

	@Test
	void targetWithoutASchemeIsExplained() {
		fill("#targets", this.shop.base().getAuthority());
		find("#run-locked").click();
		await(() -> text("#message").contains("does not start with http://"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "red lamp", "a/b" })
	void invalidProductIsExplainedWithoutAWarningAboutTheServer(String product) throws InterruptedException {
		fill("#product", product);
		find("#run-locked").click();
		assertThat(text("#product-hint")).contains("1 to 64 letters, digits, dots, dashes or underscores");
		// There is no event for the absence of a warning. The page polls every second.
		Thread.sleep(1300);
		assertThat(browser.findElements(By.cssSelector(".old[data-source=sale], .old[data-source=store]"))).isEmpty();
		assertThat(isIdle()).isTrue();
	}

	@Test
	void pausedRedisIsNamedAsTheCause() throws IOException {
		Instances.whileFrozen(Path.of("target/test-servers").toRealPath(), List.of("redis"), () -> {
			find("#start .go").click();
			await(() -> text("#start .status").startsWith("The lock store is not responding"));
			find("#run-locked").click();
			await(() -> text("#message").startsWith("The lock store is not responding"));
		});
		// An acquisition without a reply may hold the lock until it is undone.
		Awaitility.await().atMost(TIMEOUT).until(() -> resetStock().status() == 200);
	}

	@Test
	void largestStockFitsOnAPhone() throws IOException {
		fill("#product", "million");
		fill("#stock", "1000000");
		find("#set-stock").click();
		await(() -> text("#stock-left").equals("1,000,000"));
		Chromium.assertFitsPhoneAndDesktop(browser, "details-million");
	}

	@Test
	void finishedTestKeepsItsFiguresSettingsAndChartAfterAReload() throws IOException {
		this.shop.openSale("42", 5);
		runWithoutTheLock("reloaded", 20, 300);
		String chart = find("#chart").getDomProperty("innerHTML");
		browser.navigate().refresh();
		Chromium.showDetails(browser);
		await(() -> text("#sale-product").equals("reloaded") && text("#orders").equals(text("#n-ordered")));
		assertThat(find("#oversold-figure").getDomAttribute("class")).contains("bad");
		assertThat(List.of(value("#product"), value("#stock"), value("#users"))).containsExactly("reloaded", "20",
				"300");
		assertThat(text("#run-settings")).contains("Items in stock: 20. Buyers: 300.");
		assertThat(find("#chart").getDomProperty("innerHTML")).isEqualTo(chart)
			.containsPattern("(H[\\d.]+V[\\d.]+){20}");
		Chromium.assertFitsPhoneAndDesktop(browser, "details-reloaded");
	}

	@Test
	void lostUpdatesAreShownAlthoughNothingWasOversold() throws IOException {
		fill("#clicks", "1");
		runWithoutTheLock("lost-updates", 100, 100);
		await(() -> text("#orders").equals("100") && text("#stock-note").contains("do not add up"));
		assertThat(text("#oversold")).isEqualTo("0");
		assertThat(find("#stock-figure").getDomAttribute("class")).contains("bad");
		assertThat(browser.findElements(By.cssSelector(".figure.good, #history tr:first-child .good"))).isEmpty();
		assertThat(text("#history tr:first-child .bad")).isEqualTo(text("#stock-left"));
		Chromium.assertFitsPhoneAndDesktop(browser, "details-lost-updates");
	}

	@Test
	void rejectionDisappearsWhenTheRunOfAnotherInstanceEnds() {
		try (Lease _ = this.locks.acquireAsync(LockRequest.of("run")).join()) {
			find("#start .go").click();
			find("#run-locked").click();
			await(() -> text("#start .status").contains("Another instance")
					&& text("#message").contains("Another instance"));
			Awaitility.await()
				.during(Duration.ofSeconds(1))
				.until(() -> text("#start .status").contains("Another instance") && !text("#message").isEmpty());
		}
		await(() -> !text("#start .status").contains("Another instance") && text("#message").isEmpty());
	}

	@Test
	void formSurvivesTheTestOfAnotherWindowAndARestartRemovesOldTests() {
		try (Instances instances = new Instances()) {
			ConfigurableApplicationContext first = instances.start();
			Client instance = Instances.client(first);
			Chromium.openDetails(browser, instance);
			fill("#product", "mine");
			await(() -> text("#stock-note").equals("not on sale yet"));
			instance.run("{\"productId\": \"theirs\", \"users\": 2}");
			await(() -> text("#history").startsWith("1 done") && text("#sale-product").equals("theirs"));
			assertThat(value("#product")).isEqualTo("mine");

			first.close();
			instances.start("server.port=" + instance.base().getPort());
			await(() -> text("#history").startsWith("Run one test") && text("#state").equals("not started"));
			assertThat(List.of(value("#product"), text("#sale-product"), text("#run-title"))).containsExactly("mine",
					"mine", "");
			assertThat(browser.findElements(By.cssSelector("#chart path"))).isEmpty();
		}
	}

	@Test
	void testWithAHangingTargetShowsThatItIsStoppingAndStops() throws IOException {
		try (ServerSocket target = new ServerSocket(0, 8, InetAddress.getByName("127.0.0.1"))) {
			target.setSoTimeout((int) TIMEOUT.toMillis());
			fill("#targets", "http://127.0.0.1:" + target.getLocalPort());
			startLongTest("hanging");
			try (Socket _ = target.accept()) {
				find("#cancel").click();
				await(() -> text("#state").equals("stopping"));
				await(() -> text("#state").equals("stopped"));
			}
		}
		// A request that had reached its timeout would have another message.
		assertThat(text("#failure")).contains("did not respond before the test was stopped");
	}

	private static void runWithoutTheLock(String product, int stock, int buyers) {
		fill("#product", product);
		fill("#stock", Integer.toString(stock));
		fill("#users", Integer.toString(buyers));
		find("#run-unlocked").click();
		await(() -> text("#run-title").contains(product) && text("#state").equals("done")
				&& text("#history").startsWith(text("#run-title").split(",")[0] + " "));
	}

	private static String value(String selector) {
		return find(selector).getDomProperty("value");
	}

	private void openDetails() {
		Chromium.openDetails(browser, this.shop);
	}

	private boolean isIdle() {
		return this.shop.get("/api/scenarios").as(200).get("current").isNull();
	}

	private Client.Answer resetStock() {
		return this.shop.put("/api/products/42", "{\"stock\": 150}");
	}

	private static void startLongTest(String product) {
		fill("#product", product);
		fill("#users", "100000");
		fill("#concurrency", "1");
		find("#run-locked").click();
		await(() -> text("#state").equals("running") && text("#run-title").contains(product));
	}

	private static void fill(String selector, String value) {
		find(selector).clear();
		find(selector).sendKeys(value);
	}

	private static WebElement find(String selector) {
		return browser.findElement(By.cssSelector(selector));
	}

	private static String text(String selector) {
		return find(selector).getText();
	}

	private static void await(BooleanSupplier condition) {
		new WebDriverWait(browser, TIMEOUT, Duration.ofMillis(100)).ignoring(StaleElementReferenceException.class)
			.withMessage(() -> text("main"))
			.until((driver) -> condition.getAsBoolean());
	}

}
