package io.distributedlock.store.jdbc.server;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import io.zonky.test.db.postgres.util.LinuxUtils;

/**
 * Runs PostgreSQL as "nobody" if the tests run as root and {@code unshare} fails, as in
 * many containers. {@link EmbeddedPostgres} has no setting for the user, so scripts
 * replace the programs in a separate installation.
 */
final class PostgresUser {

	/**
	 * The server keeps root's access to files, because temporary directories are private.
	 */
	private static final String SCRIPT = """
			#!/bin/sh
			exec setpriv --reuid=nobody --securebits=+no_setuid_fixup \
			--inh-caps=+dac_override --ambient-caps=+dac_override "$0.original" "$@"
			""";

	private PostgresUser() {
	}

	static void configure(EmbeddedPostgres.Builder builder, Path data) throws IOException {
		if (!"root".equals(System.getProperty("user.name")) || LinuxUtils.isUnshareAvailable()) {
			return;
		}
		Path installations = Path.of(System.getProperty("java.io.tmpdir"), "embedded-pg-nobody");
		unpack(installations);
		try (DirectoryStream<Path> versions = Files.newDirectoryStream(installations, "PG-*")) {
			for (Path version : versions) {
				replaceWithScript(version.resolve("bin/initdb"));
				replaceWithScript(version.resolve("bin/pg_ctl"));
			}
		}
		builder.setOverrideWorkingDirectory(installations.toFile());
		Files.setOwner(Files.createDirectories(data),
				data.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody"));
	}

	private static void unpack(Path installations) throws IOException {
		try {
			EmbeddedPostgres.builder()
				.setOverrideWorkingDirectory(installations.toFile())
				.setDataDirectory("/dev/null")
				.start();
		}
		catch (IllegalStateException ex) {
			// Only a start unpacks the programs. It then rejects this data directory.
			if (!Files.isDirectory(installations)) {
				throw ex;
			}
		}
	}

	/**
	 * Several JVMs can do this concurrently. Only the first link succeeds, and it
	 * precedes every replacement.
	 */
	private static void replaceWithScript(Path program) throws IOException {
		try {
			Files.createLink(Path.of(program + ".original"), program);
		}
		catch (FileAlreadyExistsException ex) {
			// An earlier call has saved the program.
		}
		Path script = Files.writeString(Files.createTempFile(program.getParent(), "script", null), SCRIPT);
		Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
		Files.move(script, program, StandardCopyOption.ATOMIC_MOVE);
	}

}
