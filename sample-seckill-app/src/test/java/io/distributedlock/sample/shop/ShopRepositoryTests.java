package io.distributedlock.sample.shop;

import io.distributedlock.sample.SeckillTest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.simple.JdbcClient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for the fence before the stock.
 */
@SeckillTest
class ShopRepositoryTests {

	private static final String PRODUCT = "fence";

	@Autowired
	private ShopRepository repository;

	@Autowired
	private JdbcClient jdbc;

	@BeforeEach
	void openSaleUnderToken1000() {
		this.jdbc.sql("DELETE FROM product WHERE id = ?").param(PRODUCT).update();
		this.repository.open(PRODUCT, 10, 1000);
	}

	@Test
	void aStaleTokenIsRefusedBeforeAnythingIsRead() {
		this.repository.enter(PRODUCT, 1001);
		assertThatExceptionOfType(ShopException.StaleToken.class).isThrownBy(() -> this.repository.enter(PRODUCT, 1000))
			.withMessageContaining("Stale fencing token 1000 for product fence. The latest token is 1001.");
	}

	@Test
	void aProductThatIsNotThereIsNoStaleToken() {
		this.repository.enter("none", 1);
		assertThat(this.repository.stock("none")).isEmpty();
	}

	@Test
	void aStaleTokenCannotBeginASaleEither() {
		assertThatExceptionOfType(ShopException.StaleToken.class)
			.isThrownBy(() -> this.repository.open(PRODUCT, 50, 999));
		assertThat(this.repository.stock(PRODUCT)).hasValue(10);
	}

	@Test
	void theSameHolderMayComeTwice() {
		this.repository.enter(PRODUCT, 1001);
		this.repository.enter(PRODUCT, 1001);
		assertThat(this.repository.find(PRODUCT).orElseThrow().fence()).isEqualTo(1001);
	}

	@Test
	void aWriterWithoutATokenIsNotGuarded() {
		this.repository.enter(PRODUCT, 1001);
		this.repository.writeStock(PRODUCT, 3);
		assertThat(this.repository.stock(PRODUCT)).hasValue(3);
		assertThat(this.repository.find(PRODUCT).orElseThrow().fence()).isEqualTo(1001);
	}

	@Test
	void nothingInTheSchemaHidesAMissingLock() {
		assertThat(this.jdbc.sql("""
				SELECT conname FROM pg_constraint
				WHERE conrelid IN ('product'::regclass, 'purchase'::regclass) AND contype NOT IN ('p', 'n')
				""").query(String.class).list()).isEmpty();
		assertThat(this.jdbc.sql("""
				SELECT count(*) FROM pg_index
				WHERE indrelid IN ('product'::regclass, 'purchase'::regclass) AND indisunique AND NOT indisprimary
				""").query(Integer.class).single()).isZero();
	}

}
