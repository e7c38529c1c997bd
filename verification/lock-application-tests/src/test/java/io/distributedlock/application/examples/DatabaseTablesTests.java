package io.distributedlock.application.examples;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.core.io.ClassPathResource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Compares the documented DDL with the scripts of the JDBC store.
 */
@Tag("gate")
class DatabaseTablesTests {

	@ParameterizedTest
	@CsvSource({ "postgresql, PostgreSQL", "mysql, MySQL and MariaDB", "mariadb, MySQL and MariaDB" })
	void documentedStatementsEqualScriptInJar(String database, String section) throws IOException {
		String script = new ClassPathResource("io/distributedlock/store/jdbc/schema-" + database + ".sql")
			.getContentAsString(StandardCharsets.UTF_8);
		assertThat(Page.read("docs/reference/stores/database-tables.md").blocks("sql"))
			.filteredOn((block) -> block.section().equals(section))
			.flatMap((block) -> statementLines(block.code()))
			.containsExactlyElementsOf(statementLines(script.replace("@@table@@", "distributed_lock")));
	}

	private static List<String> statementLines(String sql) {
		return sql.lines().map(String::strip).filter((line) -> !line.startsWith("--")).toList();
	}

}
