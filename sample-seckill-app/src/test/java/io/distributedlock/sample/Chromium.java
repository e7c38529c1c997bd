package io.distributedlock.sample;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

import org.openqa.selenium.By;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * The browser of the tests, which are skipped where there is none.
 */
final class Chromium {

	private static final Optional<Path> BROWSER = find("chromium", "chromium-browser", "google-chrome");

	private static final Optional<Path> DRIVER = find("chromedriver");

	private static final long PHONE_WIDTH = 390;

	private static final long DESKTOP_WIDTH = 1280;

	private static final String OVERFLOWING_TEXT = """
			return [...document.querySelectorAll('strong, td, dd, h1, h2, p')]
				.filter((box) => box.clientWidth > 0 && box.scrollWidth > box.clientWidth + 1)
				.map((box) => box.textContent);""";

	private Chromium() {
	}

	static ChromeDriver open() {
		assumeTrue(BROWSER.isPresent() && DRIVER.isPresent(), "no Chromium with chromedriver on the PATH");
		ChromeOptions options = new ChromeOptions();
		options.setBinary(BROWSER.orElseThrow().toFile());
		// The browser knows of this machine only.
		options.addArguments("--headless=new", "--disable-dev-shm-usage", "--window-size=1280,1400",
				"--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1");
		options.addArguments("--disable-background-networking", "--disable-component-update", "--hide-scrollbars");
		// Chromium does not start as root with its sandbox.
		if ("root".equals(System.getProperty("user.name"))) {
			options.addArguments("--no-sandbox");
		}
		ChromeDriverService service = new ChromeDriverService.Builder()
			.usingDriverExecutable(DRIVER.orElseThrow().toFile())
			.usingAnyFreePort()
			.build();
		return new ChromeDriver(service, options);
	}

	/**
	 * Checks that the page needs no horizontal scrolling on a phone or a desktop, and
	 * writes a screenshot for each to {@code target/screenshots}.
	 */
	static void assertFitsPhoneAndDesktop(ChromeDriver browser, String name) throws IOException {
		Path directory = Files.createDirectories(Path.of("target", "screenshots"));
		for (long width : List.of(PHONE_WIDTH, DESKTOP_WIDTH)) {
			resize(browser, width, 100);
			resize(browser, width, (Long) browser.executeScript("return document.documentElement.scrollHeight"));
			Files.write(directory.resolve(name + "-" + width + ".png"), browser.getScreenshotAs(OutputType.BYTES));
			assertThat((Long) browser.executeScript("return document.documentElement.scrollWidth")).as(name)
				.isLessThanOrEqualTo(width);
			assertThat(browser.executeScript(OVERFLOWING_TEXT)).as(name).isEqualTo(List.of());
		}
		browser.executeCdpCommand("Emulation.clearDeviceMetricsOverride", Map.of());
	}

	/** Returns the distance of an element from the top of the page on a phone. */
	static int topOnAPhone(ChromeDriver browser, By element) {
		resize(browser, PHONE_WIDTH, 100);
		int top = browser.findElement(element).getLocation().getY();
		browser.executeCdpCommand("Emulation.clearDeviceMetricsOverride", Map.of());
		return top;
	}

	/** Opens the details of the sample's page with the default values in its form. */
	static void openDetails(ChromeDriver browser, Client instance) {
		browser.get(instance.base() + "/icon.svg");
		browser.executeScript("sessionStorage.clear()");
		browser.get(instance.base() + "/");
		showDetails(browser);
	}

	/** The page opens the details itself if a load test is running. */
	static void showDetails(ChromeDriver browser) {
		browser.executeScript("document.getElementById('details').open = true");
	}

	private static void resize(ChromeDriver browser, long width, long height) {
		browser.executeCdpCommand("Emulation.setDeviceMetricsOverride",
				Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
	}

	private static Optional<Path> find(String... programs) {
		return Stream.of(programs)
			.flatMap((program) -> Stream.of(System.getenv("PATH").split(":"))
				.map((directory) -> Path.of(directory, program)))
			.filter(Files::isExecutable)
			.findFirst();
	}

}
