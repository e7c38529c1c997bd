package io.distributedlock.application.conflicts;

import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.Servers;
import io.distributedlock.application.conflicts.Model.Account;
import io.distributedlock.application.conflicts.Model.Cart;
import io.distributedlock.application.conflicts.Model.Document;
import io.distributedlock.application.conflicts.Model.Item;
import io.distributedlock.application.conflicts.Model.Product;
import io.distributedlock.application.conflicts.Model.User;
import jakarta.persistence.EntityGraph;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Query;
import jakarta.persistence.Tuple;
import jakarta.persistence.criteria.CriteriaBuilder;
import jakarta.persistence.criteria.CriteriaQuery;
import jakarta.persistence.criteria.Join;
import jakarta.persistence.criteria.JoinType;
import org.hibernate.Hibernate;
import org.hibernate.Session;
import org.hibernate.stat.Statistics;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

/**
 * The reload gives the right result or a conflict. Each test is a request with
 * open-in-view.
 */
@Tag("gate")
class ReloadConflictTests {

	private static final String SUMMARY = "new io.distributedlock.application.conflicts.Summary";

	private static ConfigurableApplicationContext context;

	private static EntityManagerFactory factory;

	private static SingleConnectionDataSource server;

	private final JdbcTemplate other = new JdbcTemplate(server);

	private final EntityManager entities = factory.createEntityManager();

	@BeforeAll
	static void start() {
		server = new SingleConnectionDataSource(Servers.POSTGRES.url(), true);
		new JdbcTemplate(server).execute("CREATE SCHEMA IF NOT EXISTS c_red;"
				+ "CREATE TABLE IF NOT EXISTS c_red.c_user (id bigint, name varchar(255));"
				+ "CREATE TABLE IF NOT EXISTS c_red.c_product (id bigint, price int)");
		context = new SpringApplicationBuilder(Application.class)
			.run(Servers.arguments("--spring.main.web-application-type=none", "--distributed-lock.jdbc.enabled=false",
					"--spring.jpa.hibernate.ddl-auto=create-drop"));
		factory = context.getBean(EntityManagerFactory.class);
	}

	@AfterAll
	static void stop() {
		context.close();
		new JdbcTemplate(server).execute("DROP SCHEMA c_red CASCADE");
		server.destroy();
	}

	@BeforeEach
	void beginRequest() {
		this.other.execute("""
				SET synchronous_commit = off;
				DELETE FROM c_cart_wishes; DELETE FROM c_cart_coupons; DELETE FROM c_item; DELETE FROM c_cart;
				DELETE FROM c_product; DELETE FROM c_account_notes; DELETE FROM c_account;
				DELETE FROM c_user; DELETE FROM c_red.c_user;
				INSERT INTO c_account (id, balance, closed, town, opened) VALUES (1, 0, false, 'a', '2020-01-01');
				INSERT INTO c_product (id, stock) VALUES (1, 100), (2, 0);
				INSERT INTO c_cart (id) VALUES (1), (2);
				INSERT INTO c_item (id, cart_id, product_id, quantity, shipped)
					VALUES (1, 1, NULL, 1, true), (2, 1, 1, 1, false);
				INSERT INTO c_cart_wishes (c_cart_id, wishes_id) VALUES (1, 1), (1, 2);
				INSERT INTO c_cart_coupons (c_cart_id, coupons) VALUES (1, 'a'), (1, 'b');
				INSERT INTO c_user (id, name) VALUES (1, 'main'); INSERT INTO c_red.c_user VALUES (1, 'red')""");
		TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(this.entities));
	}

	@AfterEach
	void endRequest() {
		TransactionSynchronizationManager.unbindResource(factory);
		this.entities.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "column", "embeddable", "collection", "merge", "persist" })
	void useOfADeletedEntityIsAConflict(String use) {
		Account account = find(Account.class);
		assertThat(account.notes).isEmpty();
		this.other.execute("DELETE FROM c_account");
		assertConflict("deleted", () -> {
			switch (use) {
				case "column" -> account.balance += 10;
				case "embeddable" -> account.address.town = "b";
				case "collection" -> account.notes.add("mine");
				case "merge" -> this.entities.merge(account);
				default -> this.entities.persist(account);
			}
		});
		assertThat(stored("SELECT id FROM c_account")).isEmpty();
	}

	@Test
	void deletedEntityIsNotFoundAndItsIdCanBeUsedAgain() {
		find(Account.class);
		this.other.execute("DELETE FROM c_account");
		locked(() -> {
			assertThat(find(Account.class)).isNull();
			Account account = new Account();
			account.id = 1;
			account.balance = 7;
			this.entities.merge(account);
		});
		assertThat(stored("SELECT balance FROM c_account")).containsExactly("7");
	}

	@Test
	void changeOfAnEntityThatARestrictionHidesIsAConflict() {
		Account account = find(Account.class);
		transaction(() -> account.closed = true);
		assertConflict("hidden", () -> account.balance += 10);
	}

	@Test
	void changeOfAReplacedEmbeddableIsAConflict() {
		Model.Address address = find(Account.class).address;
		this.other.execute("UPDATE c_account SET town = 'theirs'");
		assertConflict("address", () -> address.town = "mine");
	}

	@Test
	void changeOfAReplacedDateIsAConflict() {
		Date opened = find(Account.class).opened;
		this.other.execute("UPDATE c_account SET opened = '2021-01-01'");
		assertConflict("opened", () -> opened.setTime(0));
	}

	@Test
	void changeOfAReplacedCollectionIsAConflictAndTheNextAttemptSucceeds() {
		List<String> coupons = find(Cart.class).coupons;
		assertThat(coupons).hasSize(2);
		this.other.execute("DELETE FROM c_cart_coupons WHERE coupons = 'a'");
		assertConflict("coupons", () -> coupons.add("mine"));
		locked(() -> find(Cart.class).coupons.add("mine"));
		assertThat(stored("SELECT coupons FROM c_cart_coupons")).containsExactlyInAnyOrder("b", "mine");
	}

	@Test
	void reloadedElementCanBeRemovedFromItsSet() {
		Cart cart = find(Cart.class);
		assertThat(cart.items).hasSize(2);
		this.other.execute("UPDATE c_item SET quantity = 5 WHERE id = 1");
		locked(() -> assertThat(cart.items.remove(find(Item.class))).isTrue());
		assertThat(stored("SELECT id FROM c_item")).containsExactly("2");
	}

	@Test
	void modifiedSetWithAReloadedElementIsAConflict() {
		Cart cart = find(Cart.class);
		cart.items.removeIf((item) -> item.id == 2);
		this.other.execute("UPDATE c_item SET quantity = 5 WHERE id = 1");
		assertConflict("was changed", () -> cart.items.remove(find(Item.class)));
	}

	@ParameterizedTest
	@ValueSource(strings = { "number", "list", "object" })
	void editThatPostLoadWouldOverwriteIsAConflict(String field) {
		Product product = find(Product.class);
		Map.<String, Consumer<Product>>of("number", (each) -> each.ordered = 3, "list",
				(each) -> each.messages.add("mine"), "object", (each) -> each.choice.color = "blue")
			.get(field)
			.accept(product);
		this.other.execute("UPDATE c_product SET stock = 99");
		assertConflict("@PostLoad", this.entities::flush);
		assertThat(product.ordered + " " + product.messages + " " + product.choice.color).isNotEqualTo("1 [] red");
	}

	@Test
	void largeFieldThatACallbackSetsAfterAWriteIsNoEdit() {
		this.other.execute("DELETE FROM c_document; INSERT INTO c_document (id, revision) VALUES (1, 1)");
		Document document = find(Document.class);
		transaction(() -> document.revision++);
		this.other.execute("UPDATE c_document SET revision = 7");
		locked(() -> assertThat(document.content[0]).isEqualTo((byte) 7));
	}

	@Test
	void derivedFieldsFollowEachChangeAndOtherFieldsRemain() {
		Product product = find(Product.class);
		product.remark = "mine";
		for (int stock : List.of(0, 5)) {
			this.other.execute("UPDATE c_product SET stock = " + stock);
			locked(() -> assertThat(product.available).isEqualTo(stock > 0));
		}
		assertThat(product.remark).isEqualTo("mine");
	}

	@ParameterizedTest
	@ValueSource(strings = { "c.items i where i.shipped = false", "c.items i where abs(i.quantity - i.id) = 1",
			"c.items i where i.product.stock > 0", "c.items i join fetch i.product", "c.wishes w where w.stock > 0",
			"c.wishes w where w.id = 1", "c.coupons x where x = 'a'",
			"c.items i where exists (select 1 from c_product p where p = i.product)" })
	void restrictedFetchJoinIsAConflictOnlyIfItsOwnerIsFoundAndGainsNoRows(String fetch) {
		Cart cart = fetch(fetch);
		locked(() -> find(User.class).name = "changed");
		assertThat(find(Cart.class)).isSameAs(cart);
		assertThat(Stream.of(cart.items, cart.wishes, cart.coupons)).anyMatch((each) -> each.size() == 1);
		assertConflict("fetch join", () -> find(Cart.class));
	}

	@ParameterizedTest
	@ValueSource(strings = { "add", "clear", "replace", "remove" })
	void writeToTheOwnerOfARestrictedFetchJoinIsAConflict(String write) {
		Cart cart = fetch("c.coupons x where x = 'a'");
		List<String> before = stored("SELECT coupons FROM c_cart_coupons");
		assertConflict("fetch join", () -> {
			switch (write) {
				case "add" -> cart.coupons.add("z");
				case "clear" -> cart.items.clear();
				case "replace" -> cart.coupons = new ArrayList<>();
				default -> this.entities.remove(cart);
			}
		});
		assertThat(stored("SELECT coupons FROM c_cart_coupons")).isEqualTo(before);
	}

	@Test
	void newElementOfARestrictedFetchJoinIsAConflict() {
		Cart cart = fetch("c.items i where i.shipped = false");
		Item item = new Item();
		item.id = 99;
		item.cart = cart;
		assertConflict("fetch join", () -> this.entities.persist(item));
		assertThat(stored("SELECT id FROM c_item")).doesNotContain("99");
	}

	@ParameterizedTest
	@ValueSource(strings = { "from c_cart", "select i.cart from c_item i",
			"select c.id, c from c_cart c where c.id = 1",
			"select c from c_cart c join fetch c.items i where i.shipped = false",
			"select " + SUMMARY + "(c) from c_cart c", "select " + SUMMARY + "(i.cart) from c_item i",
			"select new list(c.id, " + SUMMARY + "(c)) from c_cart c", "select new map(c as cart) from c_cart c" })
	void queryThatFindsTheOwnerOfARestrictedFetchJoinIsAConflict(String query) {
		fetch("c.items i where i.shipped = false");
		assertThat(this.entities.createQuery(query, Object.class).getResultList()).isNotEmpty();
		assertConflict("fetch join", () -> this.entities.createQuery(query, Object.class).getResultList());
	}

	@ParameterizedTest
	@ValueSource(strings = { "reference", "tuple", "stream", "native", "native tuple" })
	void otherWayToFindTheOwnerOfARestrictedFetchJoinIsAConflict(String way) {
		fetch("c.items i where i.shipped = false");
		assertThat(findCart(way, 1)).isNotNull();
		locked(() -> assertThat(findCart(way, 2)).isNotNull());
		assertConflict("fetch join", () -> findCart(way, 1));
	}

	private Object findCart(String way, long id) {
		String sql = "SELECT id, 7 AS total FROM c_cart WHERE id = ?1";
		if (way.equals("reference")) {
			return this.entities.getReference(Cart.class, id);
		}
		Query query = switch (way) {
			case "native" -> this.entities.createNativeQuery(sql, Cart.class);
			case "native tuple" -> this.entities.unwrap(Session.class)
				.createNativeQuery(sql, Object[].class)
				.addScalar("total")
				.addEntity(Cart.class);
			default -> this.entities.createQuery("select c.id, c from c_cart c where c.id = ?1", Tuple.class);
		};
		try (Stream<?> rows = way.equals("stream") ? query.setParameter(1, id).getResultStream()
				: query.setParameter(1, id).getResultList().stream()) {
			return rows.findFirst().orElseThrow();
		}
	}

	@Test
	void planOfANativeQueryIsCachedForEachMapping() {
		Statistics statistics = this.entities.unwrap(Session.class).getSessionFactory().getStatistics();
		String sql = "SELECT * FROM c_user";
		assertThat(this.entities.createNativeQuery(sql, User.class).getSingleResult()).isInstanceOf(User.class);
		assertThat(this.entities.createNativeQuery(sql).getSingleResult()).isInstanceOf(Object[].class);
		statistics.setStatisticsEnabled(true);
		this.entities.createNativeQuery(sql, User.class).getSingleResult();
		statistics.setStatisticsEnabled(false);
		assertThat(statistics.getQueryPlanCacheHitCount()).isPositive();
		assertThat(statistics.getQueryPlanCacheMissCount()).isZero();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void ownerBehindAnAssociationRemainsReadableLikeAnEntityWithoutARow(boolean deleted) {
		fetch(deleted ? "c.coupons" : "c.coupons x where x = 'a'");
		List<String> earlier = List.copyOf(find(Item.class).cart.coupons);
		// The role disables the foreign keys.
		this.other.execute(deleted ? "SET session_replication_role = replica; DELETE FROM c_cart WHERE id = 1;"
				+ "RESET session_replication_role" : "DELETE FROM c_cart_coupons");
		List<String> seen = context.getBean(LockTemplate.class)
			.execute(LockRequest.of("shop"), (_) -> List.copyOf(find(Item.class).cart.coupons));
		assertThat(seen).isNotEmpty().isEqualTo(earlier);
	}

	@ParameterizedTest
	@ValueSource(strings = { "owner", "add", "remove" })
	void writeToTheOwnerBehindAnAssociationIsAConflict(String write) {
		fetch("c.items i where i.shipped = false");
		assertConflict("fetch join", () -> {
			Cart cart = find(Item.class).cart;
			Item added = new Item();
			added.id = 99;
			added.cart = cart;
			switch (write) {
				case "owner" -> cart.coupons.add("z");
				case "add" -> cart.items.add(added);
				default -> cart.items.clear();
			}
		});
		assertThat(stored("SELECT id FROM c_item")).containsExactlyInAnyOrder("1", "2");
		assertThat(stored("SELECT coupons FROM c_cart_coupons")).doesNotContain("z");
	}

	@ParameterizedTest
	@ValueSource(strings = { "find", "reference", "native", "constructor", "fetch" })
	void entityThatRefersToTheOwnerOfARestrictedFetchJoinCanBeUpdated(String way) {
		Cart cart = fetch("c.coupons x where x = 'a'");
		locked(() -> {
			Item item = (Item) Hibernate.unproxy(switch (way) {
				case "find" -> find(Item.class);
				case "reference" -> this.entities.getReference(Item.class, 1L);
				case "native" ->
					this.entities.createNativeQuery("SELECT * FROM c_item WHERE id = 1", Item.class).getSingleResult();
				case "constructor" ->
					this.entities.createQuery("select " + SUMMARY + "(i) from c_item i where i.id = 1", Summary.class)
						.getSingleResult()
						.content();
				default -> this.entities.createQuery("from c_item i join fetch i.cart where i.id = 1", Item.class)
					.getSingleResult();
			});
			assertThat(item.cart).isSameAs(cart);
			assertThat(item.cart.coupons).containsExactly("a");
			item.quantity = 5;
		});
		assertThat(stored("SELECT quantity FROM c_item WHERE id = 1")).containsExactly("5");
	}

	@Test
	void queriesAndReloadsThatDoNotReturnTheOwnerOfARestrictedFetchJoinSucceed() {
		fetch("c.items i where i.shipped = false");
		locked(() -> {
			assertThat(this.entities.createQuery("from c_cart where id = 2", Cart.class).getResultList()).hasSize(1);
			this.entities.createQuery("from c_item where id = 2", Item.class).getSingleResult().shipped = true;
			context.getBean(LockTemplate.class).acquire(LockRequest.of("inner")).close();
		});
		assertThat(stored("SELECT id FROM c_item WHERE shipped")).hasSize(2);
	}

	@ParameterizedTest
	@ValueSource(strings = { "delete", "leave", "enter" })
	void elementThatLeavesOrEntersARestrictedFetchJoinIsAConflict(String write) {
		this.other.execute("INSERT INTO c_item (id, cart_id, quantity, shipped) VALUES (3, 2, 1, false)");
		Cart cart = fetch("c.items i where c.id = 1 and i.shipped = false");
		assertConflict("fetch join", () -> {
			switch (write) {
				case "delete" -> this.entities.remove(find(Item.class));
				case "leave" -> find(Item.class).cart = null;
				default -> this.entities.find(Item.class, 3L).cart = cart;
			}
		});
		assertThat(stored("SELECT id FROM c_item WHERE cart_id = 1")).containsExactlyInAnyOrder("1", "2");
	}

	@Test
	void ownerOfARestrictedFetchJoinCanBeLoadedAgainUnderTheLock() {
		fetch("c.items i where i.shipped = false");
		locked(() -> {
			this.entities.clear();
			assertThat(find(Cart.class).items).hasSize(2);
			find(Cart.class).coupons.add("z");
		});
		assertThat(stored("SELECT coupons FROM c_cart_coupons")).contains("z");
	}

	@Test
	void restrictedFetchIsRecognizedIfAllItsEntitiesWereLoadedBefore() {
		find(Cart.class);
		this.entities.createQuery("from c_item", Item.class).getResultList();
		fetch("c.items i where i.shipped = false");
		assertConflict("fetch join", () -> find(Cart.class));
	}

	@Test
	void restrictedFetchIsRecognizedInEachExecutionOfItsQuery() {
		fetch("c.items i where i.shipped = true");
		this.entities.clear();
		fetch("c.items i where i.shipped = true");
		assertConflict("fetch join", () -> find(Cart.class));
	}

	@Test
	void criteriaFetchWithAJoinConditionIsAConflict() {
		CriteriaBuilder builder = this.entities.getCriteriaBuilder();
		CriteriaQuery<Cart> query = builder.createQuery(Cart.class);
		Join<?, ?> items = (Join<?, ?>) query.from(Cart.class).fetch("items", JoinType.LEFT);
		items.on(builder.isFalse(items.get("shipped")));
		this.entities.createQuery(query).getResultList();
		assertConflict("fetch join", () -> find(Cart.class));
	}

	@Test
	void restrictionThatExcludesNothingIsAConflictOnlyAfterAChange() {
		this.other.execute("UPDATE c_item SET shipped = false");
		Cart cart = fetch("c.items i where i.shipped = false");
		locked(() -> assertThat(cart.items).hasSize(2));
		this.other.execute("UPDATE c_item SET shipped = true WHERE id = 1");
		assertConflict("fetch join", () -> find(Cart.class));
	}

	@ParameterizedTest
	@ValueSource(strings = { "c.items", "c.items i where c.id = 1 order by i.quantity",
			"c.items i left join fetch i.product", "c.items join c.items other where other.shipped = true" })
	void completeFetchJoinIsReloaded(String fetch) {
		assertNewItemIsSeen(fetch(fetch));
	}

	@Test
	void collectionOfAnEntityGraphIsReloaded() {
		EntityGraph<Cart> graph = this.entities.createEntityGraph(Cart.class);
		graph.addAttributeNodes("items");
		assertNewItemIsSeen(this.entities.find(Cart.class, 1L, Map.of("jakarta.persistence.fetchgraph", graph)));
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void lazyCollectionIsReloadedInASessionWithARestrictedFetch(boolean loadedFirst) {
		Cart cart = find(Cart.class);
		Set<Item> items = cart.items;
		if (loadedFirst) {
			assertThat(items).hasSize(2);
		}
		fetch("c.coupons x where x <> 'c'");
		assertNewItemIsSeen(cart);
	}

	@Test
	void entityOfAnotherSchemaIsAConflictAndIsNotReplaced() {
		User user = transaction(() -> find(User.class));
		assertRejected("schema", () -> inRed(() -> lockedValue(() -> user.name)));
		assertThat(user.name).isEqualTo("main");
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void entityOfAnEarlierTransactionsSchemaIsAConflict(boolean saved) {
		User added = new User();
		added.id = 2;
		inRed(() -> saved ? this.entities.merge(added) : find(User.class));
		assertConflict("'c_red'", this.entities::flush);
		this.entities.clear();
		locked(() -> assertThat(find(User.class).name).isEqualTo("main"));
	}

	@Test
	void entityOfTheCurrentSchemaIsReloaded() {
		assertThat(inRed(() -> {
			User user = find(User.class);
			this.other.execute("UPDATE c_red.c_user SET name = 'theirs'");
			return lockedValue(() -> user.name);
		})).isEqualTo("theirs");
	}

	@Test
	void unchangedEntityOfAnotherSchemaIsAConflict() {
		this.other.execute("UPDATE c_red.c_user SET name = 'main'");
		inRed(() -> find(User.class));
		assertConflict("'c_red'", this.entities::flush);
	}

	@Test
	void comparisonIsTheLastQueryOfALockWithTenantSchemas() {
		find(User.class);
		assertThat(lastQuery(() -> context.getBean(LockTemplate.class).acquire(LockRequest.of("shop")).close()))
			.contains("current_schema()", "from c_user");
	}

	@Test
	void unrelatedTableOfTheSameNameCausesNoQuery() {
		find(Product.class);
		assertThat(lastQuery(() -> this.entities.find(Product.class, 2L))).contains("from c_product");
		assertThat(lastQuery(() -> context.getBean(LockTemplate.class).acquire(LockRequest.of("shop")).close()))
			.contains("from c_product")
			.doesNotContain("current_schema()");
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void listenerWithASeparateContextIgnoresWhatItsCallerCannotReload(boolean readOnly) {
		TransactionTemplate caller = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
		caller.setReadOnly(readOnly);
		EntityManager shared = SharedEntityManagerCreator.createSharedEntityManager(factory);
		Cart cart = caller.execute((status) -> {
			Account passed = find(Account.class);
			find(Product.class).ordered = 3;
			Cart filtered = fetch("c.items i where i.shipped = false");
			this.other.execute("UPDATE c_account SET balance = 5; UPDATE c_product SET stock = 50");
			context.publishEvent(new Listener.Event(() -> shared.find(Product.class, 1L).stock -= passed.balance));
			return filtered;
		});
		assertThat(stored("SELECT stock FROM c_product WHERE id = 1")).containsExactly("45");
		assertThat(cart.items).hasSize(1);
		assertThat(find(Product.class).ordered).isEqualTo(3);
		assertConflict("@PostLoad", this.entities::flush);
	}

	private String lastQuery(Runnable request) {
		Object process = this.entities.createNativeQuery("SELECT pg_backend_pid()").getSingleResult();
		request.run();
		return stored("SELECT query FROM pg_stat_activity WHERE pid = " + process).get(0);
	}

	private void assertNewItemIsSeen(Cart cart) {
		assertThat(cart.items).hasSize(2);
		this.other.execute("INSERT INTO c_item (id, cart_id, quantity, shipped) VALUES (3, 1, 1, false)");
		locked(() -> assertThat(cart.items).hasSize(3));
	}

	private void assertConflict(String message, Runnable work) {
		assertRejected(message, () -> locked(work));
	}

	private static void assertRejected(String message, Runnable request) {
		assertThatRuntimeException().isThrownBy(request::run)
			.withMessageContaining(message)
			.matches((ex) -> ex.getClass().getSimpleName().contains("OptimisticLock"));
	}

	private <T> T find(Class<T> type) {
		return this.entities.find(type, 1L);
	}

	private Cart fetch(String fetch) {
		return this.entities.createQuery("select c from c_cart c join fetch " + fetch, Cart.class)
			.getResultList()
			.get(0);
	}

	private List<String> stored(String sql) {
		return this.other.queryForList(sql, String.class);
	}

	private <T> T inRed(Supplier<T> work) {
		return transaction(() -> {
			this.entities.createNativeQuery("SET LOCAL search_path = c_red").executeUpdate();
			return work.get();
		});
	}

	private static void locked(Runnable work) {
		lockedValue(() -> {
			work.run();
			return 0;
		});
	}

	private static <T> T lockedValue(Supplier<T> work) {
		return context.getBean(LockTemplate.class).execute(LockRequest.of("shop"), (lease) -> transaction(work));
	}

	private static <T> T transaction(Supplier<T> work) {
		return context.getBean(TransactionTemplate.class).execute((status) -> work.get());
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@AutoConfigurationPackage
	@Import(Listener.class)
	static class Application {

	}

}
