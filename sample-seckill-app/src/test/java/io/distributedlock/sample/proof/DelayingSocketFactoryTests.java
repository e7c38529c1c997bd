package io.distributedlock.sample.proof;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;

import io.distributedlock.sample.SeckillTest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.jdbc.autoconfigure.JdbcConnectionDetails;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link DelayingSocketFactory}.
 */
@SeckillTest
class DelayingSocketFactoryTests {

	@AfterEach
	void removeDelay() {
		DelayingSocketFactory.setDelay(Duration.ZERO);
	}

	@Test
	void delaysStatementsAndCommitsOfAnOpenConnection(@Autowired JdbcConnectionDetails database) throws SQLException {
		String url = database.getJdbcUrl() + "?socketFactory=" + DelayingSocketFactory.class.getName();
		try (Connection connection = DriverManager.getConnection(url, database.getUsername(), database.getPassword());
				Statement statement = connection.createStatement()) {
			connection.setAutoCommit(false);
			DelayingSocketFactory.setDelay(Duration.ofMillis(100));
			long start = System.nanoTime();
			statement.execute("SELECT 1");
			connection.commit();
			assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(Duration.ofMillis(200));
		}
	}

}
