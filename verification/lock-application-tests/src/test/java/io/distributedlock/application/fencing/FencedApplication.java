package io.distributedlock.application.fencing;

import java.util.List;

import javax.sql.DataSource;

import io.distributedlock.store.jdbc.server.PostgresServer;

import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/**
 * An application that sells products in several ways. A trigger writes down what has been
 * sold, in the transaction that writes the stock: so the two differ if an update was
 * lost, and only then.
 */
@SpringBootApplication
class FencedApplication {

	static final int STOCK = 1000;

	private static final List<String> SCHEMA = List.of(
			"CREATE TABLE product (id bigint PRIMARY KEY, stock integer NOT NULL, fence bigint NOT NULL DEFAULT 0)",
			"CREATE TABLE sale (product_id bigint NOT NULL)", """
					CREATE FUNCTION write_down() RETURNS trigger LANGUAGE plpgsql AS $$
					BEGIN
					  INSERT INTO sale VALUES (NEW.id);
					  RETURN NEW;
					END
					$$""", """
					CREATE TRIGGER sold AFTER UPDATE OF stock ON product
					  FOR EACH ROW EXECUTE FUNCTION write_down()""");

	static void createTables(PostgresServer postgres) {
		SCHEMA.forEach(postgres::query);
	}

	static void createProducts(PostgresServer postgres, long first, int number) {
		postgres.query("INSERT INTO product (id, stock) SELECT id, " + STOCK + " FROM generate_series(" + first + ", "
				+ (first + number - 1) + ") id");
	}

	/**
	 * Counts the units that were sold, but are still in stock.
	 */
	static int lostUpdates(PostgresServer postgres, long first, int number) {
		return Integer.parseInt(
				postgres
					.query("SELECT (SELECT count(*) FROM sale WHERE product_id BETWEEN " + first + " AND "
							+ (first + number - 1) + ") - (SELECT sum(" + STOCK
							+ " - stock) FROM product WHERE id BETWEEN " + first + " AND " + (first + number - 1) + ")")
					.get(0));
	}

	static ConfigurableApplicationContext start(String url, int redis, String... properties) {
		return new SpringApplicationBuilder(FencedApplication.class).web(WebApplicationType.NONE)
			.properties("spring.datasource.url=" + url, "spring.datasource.hikari.maximum-pool-size=110",
					"spring.datasource.hikari.minimum-idle=1", "spring.data.redis.host=127.0.0.1",
					"spring.data.redis.port=" + redis, "distributed-lock.store=redis",
					"distributed-lock.jdbc.enabled=false", "distributed-lock.locks.stock.wait-time=20s",
					"distributed-lock.locks.stock.ttl=500ms", "spring.main.banner-mode=off")
			.properties(properties)
			.run();
	}

	@Bean
	static BeanPostProcessor moments() {
		return new BeanPostProcessor() {

			@Override
			public Object postProcessAfterInitialization(Object bean, String name) {
				return (bean instanceof DataSource source) ? new Moments.Source(source) : bean;
			}

		};
	}

}
