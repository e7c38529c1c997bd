package io.distributedlock.sample;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.support.ui.WebDriverWait;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs every tab by keyboard, over two instances and without the fence: it is the lock
 * alone that makes the difference. Screenshots go to {@code target/screenshots}.
 */
@Tag("all")
class TabsTests {

	private static final Instances instances = new Instances();

	private static ChromeDriver browser;

	private static Client shop;

	@BeforeAll
	static void start() {
		browser = Chromium.open();
		for (int i = 0; i < 2; i++) {
			shop = Instances.client(instances.start(new Class<?>[] { SeckillApplication.class }, "target/test-cluster",
					"seckill.fence=false"));
		}
	}

	@AfterAll
	static void stop() {
		if (browser != null) {
			browser.quit();
		}
		instances.close();
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			0 | start         | 100 sold of 100
			1 | flash-sale    | 2,000 sold of 2,000
			2 | saga          | Stock and balances are consistent
			3 | transfer      | The total balance is unchanged
			4 | double-submit | 500 orders for 500 forms
			5 | rate-limit    | 100 accepted, limit 100
			6 | cache         | 1 load for 1,000 callers
			7 | statistics    | The job ran once
			""")
	void oneButtonShowsWhatGoesWrongAndThenWhatIsRight(int position, String tab, String headline) throws IOException {
		browser.get(shop.base() + "/");
		// The link to the incident page precedes the tabs.
		press(Keys.TAB);
		press(Keys.TAB);
		IntStream.range(0, position).forEach((step) -> press(Keys.ARROW_RIGHT));
		press(Keys.TAB);
		press(Keys.ENTER);
		WebElement panel = browser.findElement(By.id(tab));
		WebElement status = panel.findElement(By.className("status"));
		new WebDriverWait(browser, Duration.ofMinutes(3)).until((driver) -> !status.getText().startsWith("Running"));
		assertThat(status.getText()).isEqualTo("Done.");
		List<String> results = panel.findElements(By.className("result")).stream().map(WebElement::getText).toList();
		assertThat(results.get(0)).contains("✗ incorrect");
		assertThat(results.subList(1, results.size())).isNotEmpty()
			.allSatisfy((result) -> assertThat(result).contains("✓ correct", headline));
		assertThat(browser.manage().logs().get(LogType.BROWSER).getAll()).isEmpty();
		Chromium.assertFitsPhoneAndDesktop(browser, tab);
	}

	@Test
	void otherTabsExplainTheirDisabledButtonsWhileTheDailyJobRuns() {
		browser.get(shop.base() + "/");
		// In one script, so that the run cannot end before the text is read.
		Object duringRun = browser.executeScript("""
				document.querySelector('#statistics .go').click();
				return document.getElementById('start').innerText;""");
		assertThat(duringRun).asString().contains("This button is disabled while the tab \"Daily job\" is running");
		WebElement button = browser.findElement(By.cssSelector("#start .go"));
		new WebDriverWait(browser, Duration.ofMinutes(3))
			.until((driver) -> button.getDomAttribute("aria-disabled") == null);
		assertThat(browser.findElement(By.id("start")).getText()).doesNotContain("disabled");
		browser.findElement(By.id("tab-statistics")).click();
		// One call overlaps the job, and two find its key kept.
		assertThat(browser.findElement(By.cssSelector("#statistics [data-variant=locked]")).getText())
			.containsPattern("Skipped executions\\s+3");
	}

	private static void press(Keys key) {
		browser.switchTo().activeElement().sendKeys(key);
	}

}
