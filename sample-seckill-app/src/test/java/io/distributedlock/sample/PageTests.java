package io.distributedlock.sample;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.test.outage.Freezer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.support.ui.WebDriverWait;

import org.springframework.boot.test.web.server.LocalServerPort;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Drives the details of the page in a real browser: Chromium with its driver, where there
 * is one.
 */
@SeckillTest
@Tag("all")
class PageTests {

	private static ChromeDriver browser;

	@LocalServerPort
	private int port;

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
	void openPage() {
		Chromium.openDetails(browser, new Client(this.port));
	}

	@Test
	@Tag("timing")
	void settingTheStockBeginsASale() {
		fill("product", "page-stock");
		fill("stock", "7");
		browser.findElement(By.id("set-stock")).click();
		awaitText("stock-left", "7");
		assertThat(text("orders")).isEqualTo("0");
		assertThat(text("message")).contains("7 items");
	}

	@Test
	void aRunWithTheLockSellsExactlyTheStockAndOneWithoutOversells() throws IOException {
		fill("product", "page-run");
		fill("stock", "20");
		fill("users", "300");
		fill("concurrency", "32");
		fill("clicks", "2");
		browser.findElement(By.id("run-locked")).click();
		awaitResult("with the lock, product page-run");
		awaitText("orders", "20");
		assertThat(text("stock-left")).isEqualTo("0");
		assertThat(text("oversold")).isEqualTo("0");
		assertThat(text("twice")).isEqualTo("0");
		assertThat(text("run-title")).contains("300 of 300 buyers");
		assertThat(text("buyers-bought")).isEqualTo("20");
		assertThat(text("buyers-sold-out")).isEqualTo("280");
		assertThat(Stream.of("ordered", "sold-out", "bought-already", "busy", "shed", "stale", "failed")
			.mapToInt((outcome) -> count("n-" + outcome))
			.sum()).isEqualTo(count("requests")).isGreaterThanOrEqualTo(600);
		screenshot("page-with-lock.png");

		new WebDriverWait(browser, Duration.ofSeconds(30))
			.until((driver) -> driver.findElement(By.id("run-unlocked")).isEnabled());
		browser.findElement(By.id("run-unlocked")).click();
		awaitResult("without the lock, product page-run");
		awaitText("orders", text("n-ordered"));
		assertThat(Integer.parseInt(text("oversold"))).isPositive();
		assertThat(browser.findElement(By.id("oversold-figure")).getDomAttribute("class")).contains("bad");
		List<WebElement> rows = browser.findElements(By.cssSelector("#history tr"));
		assertThat(rows.get(0).getText()).contains("without").contains(text("oversold"));
		assertThat(rows.get(1).getText()).contains("with 20 20 0 0");
		screenshot("page-without-lock.png");
		assertThat(browser.manage().logs().get(LogType.BROWSER).getAll())
			.filteredOn((entry) -> !entry.getMessage().contains("Failed to load resource"))
			.isEmpty();
	}

	@Test
	@Tag("timing")
	void anotherProductIsNotShownWithTheFiguresOfTheOneBefore() {
		new Client(this.port).openSale("page-before", 7);
		fill("product", "page-before");
		awaitText("stock-left", "7");
		fill("product", "page-after");
		awaitText("stock-note", "not on sale yet");
		assertThat(text("stock-left")).isEqualTo("–");
		assertThat(text("orders")).isEqualTo("–");
		assertThat(text("lock-name")).isEqualTo("stock:page-after");
	}

	@Test
	@Tag("timing")
	void aRefusedRunSaysWhy() {
		fill("product", "page-target");
		fill("targets", "http://user@127.0.0.1:" + this.port);
		browser.findElement(By.id("run-locked")).click();
		new WebDriverWait(browser, Duration.ofSeconds(30))
			.until((driver) -> text("message").contains("is not on this machine"));
	}

	@Test
	@Tag("timing")
	void figuresOfAServerThatStandsStillAreShownAsOldAndNoOthers(@TempDir Path temp) throws IOException {
		Path directory = temp.toRealPath();
		try (Instances instances = new Instances()) {
			Client shop = Instances.client(instances.start(new Class<?>[] { SeckillApplication.class },
					directory.toString(), "seckill.pause=200ms"));
			shop.openSale("42", 7);
			Chromium.openDetails(browser, shop);
			awaitText("stock-left", "7");
			awaitText("store-state", "free");
			assertThat(silent()).isEmpty();
			whileFrozen(directory, "redis", "store");
			whileFrozen(directory, "postgres", "sale");
			runEndsWithTheCauseIfRedisIsPaused(directory);
		}
	}

	/** Shares the servers of its caller, which take seconds to start. */
	private static void runEndsWithTheCauseIfRedisIsPaused(Path directory) {
		WebElement sell = browser.findElement(By.cssSelector("#start .go"));
		WebElement status = browser.findElement(By.cssSelector("#start .status"));
		WebDriverWait wait = new WebDriverWait(browser, Duration.ofSeconds(60));
		sell.click();
		// With the pause in each order, this sale takes at least 20 seconds.
		wait.until((driver) -> text("run-title").contains("with the lock"));
		Instances.whileFrozen(directory, List.of("redis"), () -> {
			wait.until((driver) -> status.getText().contains("a lock store that is not responding"));
			wait.until((driver) -> text("state").equals("failed"));
		});
	}

	private static void whileFrozen(Path directory, String name, String source) throws IOException {
		ProcessHandle[] server = Instances.freeze(directory, List.of(name));
		try {
			new WebDriverWait(browser, Duration.ofSeconds(30)).until((driver) -> silent().equals(List.of(source)));
			assertThat(browser.findElement(By.cssSelector(".old .silence")).getText()).contains("No response since")
				.contains("out of date");
			screenshot("page-without-" + source + ".png");
		}
		finally {
			Freezer.thaw(server);
		}
		new WebDriverWait(browser, Duration.ofSeconds(60)).until((driver) -> silent().isEmpty());
	}

	/** The sources whose figures are shown as old. */
	private static List<String> silent() {
		return browser.findElements(By.className("old"))
			.stream()
			.map((box) -> String.valueOf(box.getDomAttribute("data-source")))
			.toList();
	}

	private static void fill(String id, String value) {
		WebElement input = browser.findElement(By.id(id));
		input.clear();
		input.sendKeys(value);
	}

	private static String text(String id) {
		return browser.findElement(By.id(id)).getText();
	}

	private static int count(String id) {
		return Integer.parseInt(text(id).replace(",", ""));
	}

	private static void awaitText(String id, String expected) {
		new WebDriverWait(browser, Duration.ofSeconds(30)).until((driver) -> text(id).equals(expected));
	}

	/**
	 * The page first shows the latest run of another test that shares the application.
	 */
	private static void awaitResult(String run) {
		new WebDriverWait(browser, Duration.ofMinutes(3)).until((driver) -> {
			String title = text("run-title");
			return title.contains(run) && text("state").equals("done")
					&& text("history").startsWith(title.split(",")[0] + " ");
		});
	}

	private static void screenshot(String name) throws IOException {
		Files.write(Path.of("target", name), browser.getScreenshotAs(OutputType.BYTES));
	}

}
