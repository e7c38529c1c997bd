package io.distributedlock.boot.autoconfigure.jdbc;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

import javax.sql.DataSource;

import io.distributedlock.store.jdbc.database.JdbcErrors;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.jdbc.init.PlatformPlaceholderDatabaseDriverResolver;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.Resource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.datasource.init.UncategorizedScriptException;
import org.springframework.util.StringUtils;

/**
 * Makes the tables of the JDBC store, as {@code distributed-lock.jdbc.initialize-schema}
 * says. Beans that need an initialized database wait for it, as they do for Spring Boot's
 * own initializers.
 */
final class JdbcLockSchemaInitializer extends DataSourceScriptDatabaseInitializer {

	private static final String TABLE = "@@table@@";

	// As in Oracle's tools, for scripts whose statements have semicolons in them.
	private static final Pattern SLASH_LINE = Pattern.compile("^/\\h*$", Pattern.MULTILINE);

	private static final String SLASH = "\n/";

	private final String table;

	private final List<Scripts> run = new ArrayList<>();

	JdbcLockSchemaInitializer(DataSource dataSource, JdbcLockProperties properties) {
		this(new SettledDataSource(dataSource), properties);
	}

	private JdbcLockSchemaInitializer(SettledDataSource dataSource, JdbcLockProperties properties) {
		super(dataSource, JdbcErrors.STARTUP_RETRY.run(() -> settings(dataSource, properties)));
		this.table = properties.getTable();
	}

	private static DatabaseInitializationSettings settings(DataSource dataSource, JdbcLockProperties properties) {
		PlatformPlaceholderDatabaseDriverResolver resolver = new PlatformPlaceholderDatabaseDriverResolver();
		String platform = properties.getPlatform();
		DatabaseInitializationSettings settings = new DatabaseInitializationSettings();
		settings
			.setSchemaLocations(StringUtils.hasText(platform) ? resolver.resolveAll(platform, properties.getSchema())
					: resolver.resolveAll(dataSource, properties.getSchema()));
		settings.setMode(properties.getInitializeSchema());
		settings.setContinueOnError(properties.isContinueOnError());
		return settings;
	}

	@Override
	protected void runScripts(Scripts scripts) {
		Charset encoding = (scripts.getEncoding() != null) ? scripts.getEncoding() : StandardCharsets.UTF_8;
		for (Resource script : scripts) {
			String text = text(script, encoding).replace(TABLE, this.table);
			Resource named = new ByteArrayResource(text.getBytes(encoding), script.getDescription());
			Scripts one = new Scripts(List.of(named)).continueOnError(scripts.isContinueOnError())
				.separator(SLASH_LINE.matcher(text).find() ? SLASH : scripts.getSeparator())
				.encoding(encoding);
			this.run.add(one);
			JdbcErrors.STARTUP_RETRY.run(() -> {
				run(one);
				return one;
			});
		}
	}

	/**
	 * Finds out why tables are missing although their scripts were run: these go on after
	 * an error, since what they make may be there already. Runs them once more, up to the
	 * first error.
	 * @return what the database says, or null if it has nothing against them
	 */
	@Nullable String whyNot() {
		for (Scripts scripts : this.run) {
			try {
				run(scripts.continueOnError(false));
			}
			catch (RuntimeException ex) {
				return NestedExceptionUtils.getMostSpecificCause(ex).getMessage();
			}
		}
		return null;
	}

	/**
	 * With auto-commit, also on the connections of a pool that has none: a statement that
	 * fails must not take those with it that went well, nor what the pool has set.
	 */
	private void run(Scripts scripts) {
		ResourceDatabasePopulator populator = new ResourceDatabasePopulator();
		scripts.forEach(populator::addScript);
		populator.setContinueOnError(scripts.isContinueOnError());
		populator.setSeparator(scripts.getSeparator());
		populator.setSqlScriptEncoding(Objects.requireNonNull(scripts.getEncoding()).name());
		try (Connection connection = getDataSource().getConnection()) {
			boolean autoCommit = connection.getAutoCommit();
			connection.setAutoCommit(true);
			try {
				populator.populate(connection);
			}
			finally {
				connection.setAutoCommit(autoCommit);
			}
		}
		catch (SQLException ex) {
			throw new UncategorizedScriptException("Failed to run the script that creates the lock tables", ex);
		}
	}

	private static String text(Resource script, Charset encoding) {
		try {
			return script.getContentAsString(encoding);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/**
	 * Commits what a pool without auto-commit has set on a connection, such as its
	 * schema, before anybody can roll it back. Some pools do that themselves after a
	 * question for the kind of the database, which Spring Boot asks first.
	 */
	private static final class SettledDataSource extends DelegatingDataSource {

		SettledDataSource(DataSource pool) {
			super(pool);
		}

		@Override
		public Connection getConnection() throws SQLException {
			Connection connection = super.getConnection();
			try {
				// There are proxies that get the connection only for a statement.
				connection.createStatement().close();
				if (!connection.getAutoCommit()) {
					connection.commit();
				}
				return connection;
			}
			catch (SQLException | RuntimeException ex) {
				connection.close();
				throw ex;
			}
		}

	}

}
