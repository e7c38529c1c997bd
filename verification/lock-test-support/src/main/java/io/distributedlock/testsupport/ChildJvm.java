package io.distributedlock.testsupport;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Creates the command for a short-lived JVM, with options that shorten its startup.
 */
public final class ChildJvm {

	private ChildJvm() {
	}

	/**
	 * Prepares a JVM on the class path of the test.
	 * @param main the main class
	 * @param arguments the arguments of the main method
	 * @return the builder of the process
	 */
	public static ProcessBuilder of(Class<?> main, String... arguments) {
		return of(System.getProperty("java.class.path"), main, arguments);
	}

	/**
	 * Prepares a JVM on a class path.
	 * @param classPath the class path
	 * @param main the main class
	 * @param arguments the arguments of the main method
	 * @return the builder of the process
	 */
	public static ProcessBuilder of(String classPath, Class<?> main, String... arguments) {
		String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
		List<String> command = new ArrayList<>(List.of(java, "-Xmx256m", "-XX:MetaspaceSize=256m", "-XX:+UseSerialGC",
				"-XX:TieredStopAtLevel=1", "-cp", classPath, main.getName()));
		command.addAll(List.of(arguments));
		return new ProcessBuilder(command);
	}

}
