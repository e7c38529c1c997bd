package io.distributedlock.sample;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * The browser of the tests, which are skipped where there is none.
 */
final class Chromium {

	private static final Optional<Path> BROWSER = find("chromium", "chromium-browser", "google-chrome");

	private static final Optional<Path> DRIVER = find("chromedriver");

	private Chromium() {
	}

	static ChromeDriver open() {
		assumeTrue(BROWSER.isPresent() && DRIVER.isPresent(), "no Chromium with chromedriver on the PATH");
		ChromeOptions options = new ChromeOptions();
		options.setBinary(BROWSER.orElseThrow().toFile());
		// The browser knows of this machine only.
		options.addArguments("--headless=new", "--no-sandbox", "--disable-dev-shm-usage", "--window-size=1280,1400",
				"--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1");
		ChromeDriverService service = new ChromeDriverService.Builder()
			.usingDriverExecutable(DRIVER.orElseThrow().toFile())
			.usingAnyFreePort()
			.build();
		return new ChromeDriver(service, options);
	}

	private static Optional<Path> find(String... programs) {
		return Stream.of(programs)
			.flatMap((program) -> Stream.of(System.getenv("PATH").split(":"))
				.map((directory) -> Path.of(directory, program)))
			.filter(Files::isExecutable)
			.findFirst();
	}

}
