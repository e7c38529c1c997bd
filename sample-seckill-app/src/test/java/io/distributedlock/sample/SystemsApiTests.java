package io.distributedlock.sample;

import java.util.UUID;
import java.util.stream.IntStream;

import io.distributedlock.LockKey;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.jdbc.core.simple.JdbcClient;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What the routes of the systems answer to one caller.
 */
@SeckillTest
class SystemsApiTests {

	private final String id = UUID.randomUUID().toString();

	private final Client shop;

	private final JdbcClient jdbc;

	SystemsApiTests(@LocalServerPort int port, @Autowired JdbcClient jdbc) {
		this.shop = new Client(port);
		this.jdbc = jdbc;
		jdbc.sql("INSERT INTO account VALUES (?, 1000)").param(this.id).update();
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 2, 3, 4 })
	void eachStageSellsOneToABuyerUntilNothingIsLeft(int stage) {
		String sale = "/api/flash-sales/" + this.id + "/stages/" + stage;
		this.shop.put(sale + "/orders/ann", "").asProblem(404, "not-found");
		this.shop.post(sale, "{\"stock\": 2}").as(201);
		this.shop.post(sale, "{\"stock\": 9}").asProblem(409, "id-reused");
		this.shop.put(sale + "/orders/ann", "").as(201);
		this.shop.put(sale + "/orders/ann", "").asProblem(409, "bought-already");
		this.shop.put(sale + "/orders/bob", "").as(201);
		this.shop.put(sale + "/orders/bob", "").asProblem(409, "bought-already");
		this.shop.put(sale + "/orders/cid", "").asProblem(409, "sold-out");
		assertThat(this.shop.get(sale).as(200)).as("shards of a product that is not hot").hasSize(1);
	}

	@Test
	void aTransferThatIsSentAgainMovesMoneyOnceAndGetsTheFirstAnswer() {
		JsonNode first = transfer(1, "300").as(200);
		assertThat(first.get("fromToken").asLong()).isPositive();
		assertThat(transfer(1, "300").as(200)).isEqualTo(first);
		transfer(1, "301").asProblem(409, "id-reused");
		assertThat(balance()).isEqualTo(700);
	}

	@ParameterizedTest
	@CsvSource({ "1001, INSUFFICIENT_FUNDS", "100001, AMOUNT_TOO_HIGH" })
	void aRefusedTransferIsAuditedAndMovesNothing(String amount, String result) {
		transfer(1, amount).as(422);
		assertThat(this.jdbc.sql("SELECT result FROM transfer_audit WHERE payer = ?")
			.param(this.id)
			.query(String.class)
			.list()).containsExactly(result);
		assertThat(balance()).isEqualTo(1000);
	}

	@Test
	void anAccountPaysAtMost300TimesAMinute() {
		this.jdbc.sql(
				"INSERT INTO transfer_audit SELECT n || :id, 'ann', :id, 'bob', 1, 'DONE', 0, 0, 0 FROM generate_series(1, 299) n")
			.param("id", this.id)
			.update();
		transfer(1, "1").as(200);
		assertThat(transfer(2, "1").as(422).get("result").asString()).isEqualTo("TOO_FREQUENT");
		this.jdbc.sql("UPDATE transfer_audit SET created_at = now() - interval '61 seconds' WHERE payer = ?")
			.param(this.id)
			.update();
		transfer(3, "1").as(200);
	}

	@ParameterizedTest
	@ValueSource(strings = { "0", "-5", "1.5", "null", "9223372036854775807" })
	void anAmountThatIsNoneIsRefused(String amount) {
		transfer(1, amount).as(400);
		assertThat(balance()).isEqualTo(1000);
	}

	@Test
	void theFenceRefusesAHolderAfterWhomALaterOneHasCome() {
		this.jdbc.sql("INSERT INTO fence VALUES (?, ?)")
			.params(LockKey.of("account", this.id).id(), Long.MAX_VALUE)
			.update();
		transfer(1, "1").asProblem(409, "stale-token");
		assertThat(balance()).isEqualTo(1000);
	}

	@Test
	void aRequestIdStandsForOneOrderOfOneUser() {
		JsonNode first = submit("ann", "lamp").as(201);
		assertThat(submit("ann", "lamp").as(201)).isEqualTo(first);
		submit("ann", "desk").asProblem(409, "id-reused");
		assertThat(submit("bob", "lamp").as(201).get("orderId")).isNotEqualTo(first.get("orderId"));
		submit("ann\\u0000", "lamp").asProblem(400, "invalid-request");
	}

	@Test
	void whoIsOverTheLimitIsToldWhenToComeBackAndOthersAreAdmitted() {
		IntStream.range(0, 100).forEach((number) -> this.shop.post("/api/admissions/" + this.id, "").as(204));
		Client.Answer refused = this.shop.post("/api/admissions/" + this.id, "");
		refused.asProblem(429, "rate-limited");
		assertThat(refused.header("Retry-After")).hasValue("60");
		this.shop.post("/api/admissions/other-" + this.id, "").as(204);
	}

	@Test
	void aNewPriceIsWrittenThroughToTheCache() {
		this.shop.get("/api/catalog/lamp").as(200);
		JsonNode changed = this.shop.put("/api/catalog/lamp", "{\"price\": 1999}").as(200);
		assertThat(changed.get("price").asInt()).isEqualTo(1999);
		assertThat(this.shop.get("/api/catalog/lamp").as(200)).isEqualTo(changed);
		this.shop.get("/api/catalog/" + this.id).asProblem(404, "not-found");
	}

	@Test
	void onlyADayThatIsOverGetsStatistics() {
		assertThat(this.shop.put("/api/statistics/2001-02-03", "").as(200).get("orders").asInt()).isZero();
		this.shop.put("/api/statistics/2999-01-01", "").asProblem(400, "invalid-request");
	}

	@ParameterizedTest
	@CsvSource({ "nothing/locked, 1, flash-sale", "saga/4, 1, unlocked", "saga/locked, 100001, 1 to 100000" })
	void aProofThatCannotBeIsRefusedWithWhatCan(String proof, int size, String hint) {
		assertThat(this.shop.post("/api/proofs/" + proof, "{\"size\": " + size + "}")
			.asProblem(400, "invalid-request")
			.get("detail")
			.asString()).contains(hint);
	}

	private Client.Answer transfer(int number, String amount) {
		return this.shop.put("/api/transfers/" + this.id + number, """
				{"userId": "ann", "from": "%s", "to": "bob", "amount": %s}""".formatted(this.id, amount));
	}

	private Client.Answer submit(String user, String article) {
		return this.shop.post("/api/submissions", """
				{"userId": "%s", "requestId": "%s", "article": "%s"}""".formatted(user, this.id, article));
	}

	private long balance() {
		return this.shop.get("/api/accounts/" + this.id).as(200).get("balance").asLong();
	}

}
