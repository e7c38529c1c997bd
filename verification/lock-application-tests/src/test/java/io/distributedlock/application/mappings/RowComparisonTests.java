package io.distributedlock.application.mappings;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import javax.sql.DataSource;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.ReturnedConnections;
import io.distributedlock.application.Servers;
import io.distributedlock.application.mappings.Model.Artist;
import io.distributedlock.application.mappings.Model.Concert;
import io.distributedlock.application.mappings.Model.Counted;
import io.distributedlock.application.mappings.Model.Evening;
import io.distributedlock.application.mappings.Model.Item;
import io.distributedlock.application.mappings.Model.Order;
import io.distributedlock.application.transactions.TransactionDatabase;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.Hibernate;
import org.hibernate.SessionFactory;
import org.hibernate.stat.Statistics;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.SerializationUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Each test is a request with open-in-view. Another connection makes the changes, without
 * increasing a version.
 */
@Tag("all")
@TestInstance(Lifecycle.PER_CLASS)
class RowComparisonTests {

	private static final List<String> TYPES = List.of("m_item", "m_order", "m_invoice", "m_line", "m_stock", "m_card",
			"m_buyer", "m_voucher");

	private static final int ROLES = 7;

	private ConfigurableApplicationContext context;

	private EntityManagerFactory factory;

	private EntityManager entities;

	private JdbcTemplate other;

	private TransactionTemplate transaction;

	private LockTemplate locks;

	@BeforeAll
	void start() {
		this.context = new SpringApplicationBuilder(Application.class, ReturnedConnections.class)
			.run(Servers.argumentsOn(TransactionDatabase.url(), "--spring.main.web-application-type=none",
					"--distributed-lock.jdbc.enabled=false", "--spring.jpa.hibernate.ddl-auto=create-drop",
					"--spring.jpa.properties.hibernate.generate_statistics=true",
					"--spring.datasource.hikari.transaction-isolation=TRANSACTION_READ_COMMITTED",
					"--distributed-lock.locks[mail].forget-earlier-reads=false"));
		this.factory = this.context.getBean(EntityManagerFactory.class);
		this.other = new JdbcTemplate(new DelegatingDataSource(this.context.getBean(DataSource.class)));
		this.transaction = this.context.getBean(TransactionTemplate.class);
		this.locks = this.context.getBean(LockTemplate.class);
	}

	@AfterAll
	void stop() {
		this.context.close();
	}

	@BeforeEach
	void beginRequest() {
		this.entities = this.factory.createEntityManager();
		TransactionSynchronizationManager.bindResource(this.factory, new EntityManagerHolder(this.entities));
		this.transaction.executeWithoutResult((status) -> {
			for (String table : ("person_paid order_mails order_gifts order_steps order_fees order_stops extra invoice line card"
					+ " payment order item stock person voucher remark")
				.split(" ")) {
				this.entities.createNativeQuery("DELETE FROM m_" + table).executeUpdate();
			}
			LongStream.rangeClosed(1, 3).forEach(this::insert);
		});
		this.entities.clear();
	}

	@AfterEach
	void endRequest() {
		TransactionSynchronizationManager.unbindResource(this.factory);
		this.entities.close();
		assertThat(this.context.getBean(ReturnedConnections.class).takeUses()).isEmpty();
	}

	@Test
	void unchangedEntitiesCostOneQueryForEachTypeAndRoleAndAreNotTouched() {
		List<Counted> all = loadAll();
		all.forEach((entity) -> entity.loads = 0);
		assertThat(statements(this::lock)).isEqualTo(TYPES.size() + ROLES);
		assertThat(all).allMatch((entity) -> entity.loads == 0);
	}

	@ParameterizedTest(name = "{0}")
	@MethodSource
	void changeIsDetected(Change change) {
		loadAll();
		assertThat(change.isVisible().test(order())).isFalse();
		this.other.update(change.sql());
		lock();
		assertThat(change.isVisible().test(order())).isTrue();
		assertThat(statements(this::lock)).as("the next lock reloads nothing")
			.isLessThanOrEqualTo(TYPES.size() + ROLES);
	}

	List<Change> changeIsDetected() {
		return List.of(new Change("UPDATE m_order SET amount = 7", (order) -> order.amount == 7),
				new Change("UPDATE m_order SET version = 7", (order) -> order.version == 7),
				new Change("UPDATE m_order SET state = 'PAID'", (order) -> order.state == Model.State.PAID),
				new Change("UPDATE m_order SET former = 1", (order) -> order.former == Model.State.PAID),
				new Change("UPDATE m_order SET code = 'A'", (order) -> order.code.text().equals("A")),
				new Change("UPDATE m_order SET price = 1.01", (order) -> order.price.doubleValue() > 1),
				new Change("UPDATE m_order SET sent = NULL", (order) -> order.sent == null),
				new Change("UPDATE m_order SET paid = paid + INTERVAL '0.001' SECOND",
						(order) -> order.paid.getTime() % 10 == 1),
				new Change("UPDATE m_order SET bytes = 'a'", (order) -> order.bytes[0] == 'a'),
				new Change("UPDATE m_order SET label = '{\"color\": \"blue\"}'",
						(order) -> order.label.color.equals("blue")),
				new Change("UPDATE m_extra SET note = 'b'", (order) -> order.note.equals("b")),
				new Change("UPDATE m_item SET amount = 99", (order) -> order.computed == 3),
				new Change("UPDATE m_order SET town = 'b'", (order) -> order.address.town.equals("b")),
				new Change("UPDATE m_order SET sign_id = 2", (order) -> order.address.sign != null),
				new Change("UPDATE m_order SET item_id = 2", (order) -> order.item.id == 2),
				new Change("UPDATE m_order SET item_id = NULL", (order) -> order.item == null),
				new Change("UPDATE m_invoice SET order_id = NULL", (order) -> order.invoice == null),
				new Change("UPDATE m_invoice SET amount = 7", (order) -> order.invoice.amount == 7),
				new Change("UPDATE m_invoice SET amount = -1", (order) -> order.invoice == null),
				new Change("UPDATE m_line SET amount = 7 WHERE place = 0", (order) -> order.lines.get(1).amount == 7),
				new Change("DELETE FROM m_line", (order) -> order.lines.isEmpty()),
				new Change("UPDATE m_payment SET order_id = 1", (order) -> order.payments.size() == 3),
				new Change("INSERT INTO m_order_gifts (m_order_id, gifts_id) VALUES (1, 2)",
						(order) -> order.gifts.size() == 1),
				new Change("UPDATE m_order_steps SET steps = CASE place WHEN 0 THEN 'b' ELSE 'a' END",
						(order) -> order.steps.get(0).equals("b")),
				new Change("UPDATE m_order_fees SET fees_key = 'b'", (order) -> order.fees.containsKey("b")),
				new Change("INSERT INTO m_order_stops (m_order_id, town) VALUES (1, 'a')",
						(order) -> order.stops.size() == 2),
				new Change("UPDATE m_order_mails SET mails = 'b'", (order) -> order.contact.mails.contains("b")),
				new Change("UPDATE m_stock SET amount = 7",
						(order) -> this.entities.find(Model.Stock.class, new Model.StockId(1, "a")).amount == 7),
				new Change("UPDATE m_payment SET amount = 7", (order) -> find(Model.Card.class).amount == 7),
				new Change("UPDATE m_card SET fee = 7", (order) -> find(Model.Card.class).fee == 7),
				new Change("UPDATE m_person SET points = 7", (order) -> find(Model.Buyer.class).points == 7),
				new Change("UPDATE m_voucher SET amount = 7", (order) -> find(Model.Voucher.class).amount == 7));
	}

	@Test
	void otherMappingIsReloadedWithoutHarmToTheTransaction() {
		this.transaction.executeWithoutResult((status) -> {
			Model.Remark remark = find(Model.Remark.class);
			this.other.update("UPDATE m_remark SET amount = 7");
			assertThat(statements(this::lock)).isEqualTo(1);
			remark.amount++;
		});
		assertThat(stored("SELECT amount FROM m_remark WHERE id = 1")).isEqualTo(8);
	}

	@Test
	void serializedValueIsNotComparedWithItsEquals() {
		Model.Archive archive = this.transaction.execute((status) -> persist(new Model.Archive(), 1));
		this.other.update("UPDATE m_archive SET code = ?", SerializationUtils.serialize(new Model.Code("A")));
		lock();
		assertThat(archive.code.text()).isEqualTo("A");
	}

	@Test
	void elementThatARestrictionNowExcludesLeavesItsCollection() {
		Model.Buyer buyer = find(Model.Buyer.class);
		this.transaction.executeWithoutResult((status) -> buyer.paid.add(order().invoice));
		this.other.update("UPDATE m_invoice SET amount = -1");
		lock();
		assertThat(buyer.paid).isEmpty();
	}

	@Test
	void deletedElementLeavesACollectionWithoutAForeignKey() {
		Model.Wishes wishes = new Model.Wishes();
		this.transaction.executeWithoutResult((status) -> persist(wishes, 1).items.add(persist(new Item(), 4)));
		this.other.update("DELETE FROM m_item WHERE id = 4");
		lock();
		assertThat(wishes.items).isEmpty();
	}

	@Test
	void roundedCollectionIsReadAgainOnlyIfItChanges() {
		Model.Wishes wishes = this.transaction.execute((status) -> persist(new Model.Wishes(), 2));
		assertThat(List.of(statements(this::lock), statements(this::lock))).containsExactly(4L, 3L);
		this.other.update("UPDATE m_wishes_prices SET prices = 1.01");
		lock();
		assertThat(wishes.prices.get(0)).isEqualTo("1.01");
	}

	@Test
	void largeModifiedCollectionIsMergedUnlessBothChangedOneElement() {
		this.transaction
			.executeWithoutResult((status) -> LongStream.range(0, 2000).forEach((i) -> order().fees.put("k" + i, 0)));
		order().fees.put("a", 2);
		this.other.update("UPDATE m_order_fees SET fees = 1");
		lock();
		assertThat(order().fees).hasSize(2001).containsEntry("a", 2).doesNotContainValue(0);
		this.other.update("UPDATE m_order_fees SET fees = 3");
		assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(this::lock);
		assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(this::lock);
	}

	@Test
	void roundedEmbeddableRemainsInItsEntity() {
		Model.Period period = this.transaction.execute((status) -> persist(new Model.Rental(), 1).period);
		lock();
		this.transaction.executeWithoutResult((status) -> period.days = 5);
		assertThat(stored("SELECT days FROM m_rental WHERE id = 1")).isEqualTo(5);
	}

	@ParameterizedTest
	@CsvSource({ "2, renter = 'other'", "3, rate = 0" })
	void changeThatResemblesADefaultOrRoundingIsNotOverwritten(long id, String change) {
		Model.Rental rental = this.transaction.execute((status) -> persist(new Model.Rental(), id));
		rental.renter = "me";
		rental.rate++;
		this.other.update("UPDATE m_rental SET " + change);
		assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(this::lock);
	}

	@Test
	void randomOrderOfASetInJsonIsNoConflict() {
		Model.Rental rental = new Model.Rental();
		rental.palette = new Model.Palette();
		for (String color : "abcdefgh".split("")) {
			Model.Label label = new Model.Label();
			label.color = color;
			rental.palette.labels.add(label);
		}
		this.transaction.execute((status) -> persist(rental, 4));
		lock();
		assertThat(rental.palette.labels).hasSize(8);
	}

	@Test
	void comparisonFlushesNothing() {
		this.transaction.executeWithoutResult((status) -> {
			find(Item.class).amount = 7;
			persist(new Item(), 4);
			assertThat(statements(this::lock)).isEqualTo(1);
		});
		assertThat(stored("SELECT sum(amount) + count(*) FROM m_item")).isEqualTo(11);
	}

	@Test
	void modifiedEntityConflictsWithAChangeThatKeptTheVersionAlsoInARetry() {
		order().amount++;
		this.other.update("UPDATE m_order SET amount = 7");
		assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(this::lock);
		assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(this::lock);
	}

	@Test
	void modifiedEntityWithACurrentVersionReceivesTheOtherChanges() {
		loadAll();
		order().amount = 7;
		order().steps = new ArrayList<>(List.of("c"));
		this.other.update("UPDATE m_order SET price = 2");
		this.other.update("DELETE FROM m_line WHERE place = 0");
		this.other.update("UPDATE m_item SET amount = 99");
		lock();
		assertThat(order().computed).isEqualTo(3);
		this.transaction.executeWithoutResult((status) -> order().lines.remove(0));
		assertThat(stored("SELECT count(*) FROM m_line WHERE order_id = 1")).isZero();
		assertThat(stored("SELECT amount + price FROM m_order WHERE id = 1")).isEqualTo(9);
		assertThat(stored("SELECT count(*) FROM m_order_steps WHERE steps = 'c'")).isEqualTo(1);
	}

	@Test
	void settingOfOneNameDoesNotApplyToOtherLocksOfTheCall() {
		Item item = find(Item.class);
		this.other.update("UPDATE m_item SET amount = 7");
		assertThat(statements(() -> this.locks.execute(LockRequest.of("mail", 1), (lease) -> 0))).isZero();
		this.locks.executeAll(List.of(LockRequest.of("mail", 1), LockRequest.of("order", 1)), (leases) -> 0);
		assertThat(item.amount).isEqualTo(7);
	}

	@ParameterizedTest
	@CsvSource({ "200, 1", "2000, 1", "20000, 10" })
	void largeSessionIsComparedInChunksAndOnlyTheChangedEntityIsReloaded(int count, int chunks) {
		addItems(count);
		List<Item> items = this.entities.createQuery("from m_item order by id", Item.class).getResultList();
		this.other.update("UPDATE m_item SET amount = 7 WHERE id = " + count);
		assertThat(statements(this::lock)).isEqualTo(chunks + 1);
		assertThat(items.get(count - 1).amount).isEqualTo(7);
	}

	@Test
	void queryForOneEntityIsCachedLikeThatForSeveral() {
		this.entities.find(Item.class, 1L);
		long hits = planCacheHits();
		this.entities.find(Item.class, 2L);
		assertThat(planCacheHits()).isPositive().isEqualTo(hits);
	}

	private long planCacheHits() {
		lock();
		statements(this::lock);
		return this.factory.unwrap(SessionFactory.class).getStatistics().getQueryPlanCacheHitCount();
	}

	@Test
	void compositeIdsAreComparedInSmallerChunks() {
		this.transaction.executeWithoutResult((status) -> LongStream.range(4, 304).forEach(this::addStock));
		assertThat(statements(this::lock)).isEqualTo(2);
	}

	@ParameterizedTest
	@CsvSource({ "20, false, 59", "200, false, 599", "20, true, 40" })
	void loopAddsAtMostOneStatementForEachCall(int calls, boolean clear, int expected) {
		addItems(calls);
		assertThat(statements(() -> LongStream.rangeClosed(1, calls).forEach((id) -> {
			this.locks.execute(LockRequest.of("item", id),
					(lease) -> this.transaction.execute((status) -> this.entities.find(Item.class, id).amount++));
			if (clear) {
				this.entities.clear();
			}
		}))).isEqualTo(expected);
		assertThat(stored("SELECT sum(amount) FROM m_item")).isEqualTo(calls);
	}

	@ParameterizedTest
	@CsvSource({ "50, 0", "50, 1", "500, 1" })
	void ownersOfOneChangedOrIncomparableElementAreNotReloaded(int owners, int amount) {
		Artist artist = saved(new Artist());
		this.transaction.executeWithoutResult((status) -> Stream.generate(Concert::new)
			.limit(owners)
			.forEach((each) -> saved(each).artists.add(artist)));
		elsewhere(artist, (same) -> same.amount = amount);
		assertThat(statements(this::lock)).as("two types, five roles and the element").isEqualTo(8);
		assertThat(artist.amount).isEqualTo(amount);
	}

	@Test
	void changedElementLeavesARestrictedCollection() {
		Artist artist = saved(new Artist());
		Concert concert = new Concert();
		concert.stars.add(artist);
		saved(concert);
		elsewhere(artist, (same) -> same.amount++);
		lock();
		assertThat(concert.stars).isEmpty();
	}

	@Test
	void postLoadOfAnOwnerRunsOnlyIfAnElementHasChanged() {
		Artist artist = saved(new Artist());
		Model.Tour tour = new Model.Tour();
		tour.artists.add(artist);
		saved(tour).total = 5;
		lock();
		assertThat(tour.total).isEqualTo(5);
		tour.total = 0;
		elsewhere(artist, (same) -> same.amount = 7);
		lock();
		assertThat(tour.total).isEqualTo(7);
	}

	@Test
	void editedReadOnlyAttributeReceivesANewerValue() {
		Concert concert = saved(new Concert());
		concert.sold++;
		this.other.update("UPDATE m_concert SET sold = 2");
		lock();
		assertThat(concert.sold).isEqualTo(2);
		concert.hall.taken++;
		concert.hall.doors++;
		this.other.update("UPDATE m_concert SET taken = 2");
		lock();
		assertThat(List.of(concert.hall.taken, concert.hall.doors)).containsExactly(2, 1);
	}

	@Test
	void readOnlyAttributeThatMayCountUnflushedChangesConflictsWithAnotherValue() {
		Concert concert = saved(new Concert());
		persist(new Item(), 4);
		concert.sold++;
		this.other.update("UPDATE m_concert SET sold = 1");
		lock();
		concert.sold++;
		this.other.update("UPDATE m_concert SET sold = 3");
		assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(this::lock);
	}

	@Test
	void readOnlyCountDoesNotSilentlyLoseAnUnflushedElement() {
		Concert concert = saved(new Concert());
		concert.add(true);
		concert.sold++;
		this.other.update("UPDATE m_concert SET sold = 2");
		assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(this::lock);
	}

	@Test
	void readOnlyForeignKeyFollowsItsModifiedAssociation() {
		Artist host = saved(new Artist());
		Concert concert = new Concert();
		concert.host = new Artist();
		saved(concert).host = host;
		concert.hostId = host.id;
		lock();
		assertThat(concert.hostId).isEqualTo(host.id);
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void newEntityInACascadedReferenceSurvivesAReload(CapturedOutput output) {
		Concert concert = new Concert();
		concert.host = new Artist();
		Artist host = new Artist();
		saved(concert).host = host;
		this.other.update("UPDATE m_concert SET sold = 2");
		lock();
		assertThat(saved(concert).host).isSameAs(host);
		assertThat(output).doesNotContain("null identifier");
	}

	@ParameterizedTest
	@CsvSource({ "false, false", "false, true", "true, false", "true, true" })
	void appendingToAnOrderedOneToManyConflictsOnlyWithAnotherChange(boolean inverse, boolean inserted) {
		Concert concert = saved(new Concert());
		this.transaction.executeWithoutResult((status) -> {
			Model.Song song = concert.add(inverse);
			if (inserted) {
				saved(song);
			}
			lock();
		});
		concert.add(inverse);
		elsewhere(concert, (same) -> {
			Stream.of(same.songs, same.encores).forEach(Hibernate::initialize);
			same.add(inverse);
		});
		assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(this::lock);
	}

	@Test
	void oneToManyMapIsMergedUnlessBothAddedOneKey() {
		Concert concert = saved(new Concert());
		concert.requests.put("a", new Model.Song());
		elsewhere(concert, (same) -> same.requests.put("b", new Model.Song()));
		lock();
		elsewhere(saved(concert), (same) -> assertThat(same.requests).containsOnlyKeys("a", "b"));
		concert.requests.put("c", new Model.Song());
		elsewhere(concert, (same) -> same.requests.put("c", new Model.Song()));
		assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(this::lock);
	}

	@ParameterizedTest
	@CsvSource({ "0", "1" })
	void collectionBehindAnUnmodifiableGetterIsReloadedAndRemainsModifiable(int amount) {
		long id = saved(new Model.Club()).id;
		this.entities.clear();
		Model.Club club = this.entities.find(Model.Club.class, id);
		assertThat(club.getFans()).isEmpty();
		this.other.update("INSERT INTO m_fan (club_id, amount) VALUES (?, 0)", id);
		this.other.update("UPDATE m_club SET amount = ?", amount);
		lock();
		assertThat(club.getFans()).hasSize(1);
		club.members.clear();
		assertThat(saved(club).getFans()).isEmpty();
	}

	@Test
	void reorderedListInJsonIsAConflict() {
		Evening evening = saved(new Evening());
		evening.program = new Model.Program();
		evening.program.title = "gala";
		this.other.update("UPDATE m_evening SET program = '{\"acts\": [\"b\", \"a\"]}'");
		assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(this::lock);
	}

	private <T> T saved(T entity) {
		this.transaction.executeWithoutResult((status) -> this.entities.persist(entity));
		return entity;
	}

	@SuppressWarnings("unchecked")
	private <T extends Model.Generated> void elsewhere(T entity, Consumer<T> change) {
		this.factory.unwrap(SessionFactory.class)
			.inTransaction((session) -> change.accept((T) session.find(entity.getClass(), entity.id)));
	}

	private void insert(long id) {
		Order order = new Order();
		order.item = persist(new Item(), id);
		Model.Card card = new Model.Card();
		card.id = id;
		order.payments.add(card);
		persist(order, id);
		Stream.of(card, new Model.Buyer(), new Model.Voucher(), new Model.Remark())
			.forEach((each) -> persist(each, id));
		Model.Invoice invoice = new Model.Invoice();
		invoice.order = order;
		this.entities.persist(invoice);
		for (int place = 0; place < 2; place++) {
			Model.Line line = new Model.Line();
			line.order = order;
			line.place = place;
			line.amount = place;
			this.entities.persist(line);
		}
		addStock(id);
	}

	private void addStock(long id) {
		Model.Stock stock = new Model.Stock();
		stock.id = new Model.StockId(id, "a");
		this.entities.persist(stock);
	}

	private <T extends Model.Numbered> T persist(T entity, long id) {
		entity.id = id;
		this.entities.persist(entity);
		return entity;
	}

	private void addItems(int last) {
		this.other.update("INSERT INTO m_item (id, amount) VALUES "
				+ LongStream.rangeClosed(4, last).mapToObj((id) -> "(" + id + ", 0)").collect(Collectors.joining(",")));
	}

	private List<Counted> loadAll() {
		List<Counted> all = TYPES.stream()
			.flatMap((type) -> this.entities.createQuery("select e from " + type + " e", Counted.class)
				.getResultList()
				.stream())
			.toList();
		for (Counted each : all) {
			if (each instanceof Order order) {
				Stream
					.of(order.lines, order.payments, order.gifts, order.steps, order.fees, order.stops,
							order.contact.mails)
					.forEach(Hibernate::initialize);
			}
		}
		return all;
	}

	private Order order() {
		return find(Order.class);
	}

	private <T> T find(Class<T> type) {
		return this.entities.find(type, 1L);
	}

	private int stored(String sql) {
		return this.other.queryForObject(sql, Integer.class);
	}

	private void lock() {
		this.locks.execute(LockRequest.of("order", 1), (lease) -> 0);
	}

	private long statements(Runnable code) {
		Statistics statistics = this.factory.unwrap(SessionFactory.class).getStatistics();
		statistics.clear();
		code.run();
		return statistics.getPrepareStatementCount();
	}

	record Change(String sql, Predicate<Order> isVisible) {

		@Override
		public String toString() {
			return this.sql;
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@AutoConfigurationPackage
	static class Application {

	}

}
