package io.distributedlock.application.mappings;

import java.sql.SQLException;
import java.util.Collections;
import java.util.List;

import javax.sql.rowset.serial.SerialBlob;
import javax.sql.rowset.serial.SerialClob;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.ReturnedConnections;
import io.distributedlock.application.Servers;
import io.distributedlock.application.mappings.Model.Concert;
import io.distributedlock.application.mappings.Model.Evening;
import io.distributedlock.application.mappings.Model.Flyer;
import io.distributedlock.application.mappings.Model.Song;
import io.distributedlock.application.transactions.TransactionDatabase;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.SessionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.function.ThrowingConsumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.fail;

/**
 * A request with open-in-view changes its entities before it acquires a lock. No test may
 * use a connection that is back in the pool.
 */
@Tag("gate")
class OwnChangesTests {

	private static ConfigurableApplicationContext context;

	private static EntityManagerFactory factory;

	private EntityManager entities;

	@BeforeAll
	static void start() {
		context = new SpringApplicationBuilder(RowComparisonTests.Application.class, ReturnedConnections.class)
			.run(Servers.argumentsOn(TransactionDatabase.url(), "--spring.main.web-application-type=none",
					"--distributed-lock.jdbc.enabled=false", "--spring.jpa.hibernate.ddl-auto=create-drop"));
		factory = context.getBean(EntityManagerFactory.class);
	}

	@AfterAll
	static void stop() {
		context.close();
	}

	@BeforeEach
	void beginRequest() {
		this.entities = factory.createEntityManager();
		TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(this.entities));
	}

	@AfterEach
	void endRequest() {
		TransactionSynchronizationManager.unbindResource(factory);
		this.entities.close();
		assertThat(context.getBean(ReturnedConnections.class).takeUses()).isEmpty();
	}

	@Test
	void replacedLargeObjectsAreSavedWithoutReadingTheFormerOnes() throws SQLException {
		Evening first = new Evening();
		first.poster = new SerialBlob(new byte[] { 1 });
		first.review = new SerialClob("old".toCharArray());
		Evening evening = loaded(first);
		evening.poster = new SerialBlob(new byte[] { 2 });
		evening.review = new SerialClob("new".toCharArray());
		saveUnderLock();
		elsewhere(evening, (stored) -> {
			assertThat(stored.poster.getBytes(1, 1)).containsExactly(2);
			assertThat(stored.review.getSubString(1, 3)).isEqualTo("new");
		});
	}

	@Test
	void replacedLargeObjectConflictsWithANewerVersion() throws SQLException {
		Flyer flyer = flyer();
		flyer.image = new SerialBlob(new byte[] { 2 });
		elsewhere(flyer, (same) -> same.image = new SerialBlob(new byte[] { 3 }));
		assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(this::saveUnderLock);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void untouchedLargeObjectOfAModifiedEntityBelongsToTheNewConnection(boolean embedded) throws SQLException {
		Flyer flyer = flyer();
		flyer.amount += embedded ? 0 : 1;
		flyer.proof.approvals += embedded ? 1 : 0;
		saveUnderLock();
		elsewhere(flyer, (stored) -> {
			assertThat(stored.amount + stored.proof.approvals).isOne();
			assertThat(stored.image.getBytes(1, 1)).containsExactly(1);
			assertThat(stored.proof.scan.getBytes(1, 1)).containsExactly(4);
		});
	}

	@Test
	void postLoadFollowsEachChangeOfAnElementThatHashesItsFields() {
		Model.Ticket ticket = new Model.Ticket();
		commit(() -> this.entities.persist(ticket));
		Model.Basket first = new Model.Basket();
		first.tickets.add(ticket);
		Model.Basket basket = loaded(first);
		for (int amount : List.of(10, 20)) {
			elsewhere(ticket, (same) -> same.amount = amount);
			lock(() -> assertThat(basket.total).isEqualTo(amount));
		}
	}

	@ParameterizedTest
	@CsvSource({ "false, 0, false", "false, 2, false", "false, 1, true", "true, 0, false", "true, 2, false",
			"true, 1, true" })
	void ownDeletionFromAnOrderedListIsNoConflict(boolean inverse, int position, boolean append) {
		Concert concert = concert(inverse);
		List<Song> songs = inverse ? concert.encores : concert.songs;
		delete(songs.get(position));
		songs.remove(position);
		if (append) {
			concert.add(inverse);
		}
		saveUnderLock();
		elsewhere(concert, (stored) -> assertThat(ids(inverse ? stored.encores : stored.songs)).isEqualTo(ids(songs)));
	}

	@Test
	void ownRemovalOfAnEntityFromAnOrderedListIsNoConflict() {
		Concert concert = concert(true);
		Song first = concert.encores.get(0);
		commit(() -> this.entities.remove(concert.encores.remove(2)));
		delete(first);
		this.entities.detach(concert.encores.remove(0));
		saveUnderLock();
		elsewhere(concert, (stored) -> assertThat(ids(stored.encores)).hasSize(1).isEqualTo(ids(concert.encores)));
	}

	@Test
	void ownReorderingIsNoConflict() {
		Concert concert = concert(false);
		assertThat(concert.songs).hasSize(3);
		commit(() -> this.entities
			.createNativeQuery("UPDATE m_song SET songs_order = 2 - songs_order WHERE concert_id = " + concert.id)
			.executeUpdate());
		Collections.swap(concert.songs, 0, 2);
		saveUnderLock();
		elsewhere(concert, (stored) -> assertThat(ids(stored.songs)).isEqualTo(ids(concert.songs)));
	}

	@ParameterizedTest
	@ValueSource(strings = { "append", "remove", "reorder" })
	void ownDeletionDoesNotHideAnotherChange(String change) {
		Concert concert = concert(false);
		delete(concert.songs.get(2));
		concert.songs.remove(2);
		elsewhere(concert, (same) -> {
			switch (change) {
				case "append" -> same.add(false);
				case "remove" -> same.songs.remove(1);
				default -> Collections.swap(same.songs, 0, 1);
			}
		});
		assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(this::saveUnderLock);
	}

	@ParameterizedTest
	@ValueSource(ints = { 0, 2 })
	void secondRemovalOfAnOrphanIsAConflictBeforeTheMethodRuns(int position) {
		Model.Playlist first = new Model.Playlist();
		Collections.addAll(first.entries, new Model.Ticket(), new Model.Ticket(), new Model.Ticket());
		Model.Playlist playlist = loaded(first);
		playlist.entries.remove(position);
		elsewhere(playlist, (same) -> same.entries.remove(position));
		assertThatExceptionOfType(OptimisticLockingFailureException.class)
			.isThrownBy(() -> lock(() -> fail("The method must not run")));
	}

	@Test
	void secondDeletionOfAnElementIsAConflictBeforeTheMethodRuns() {
		Concert concert = concert(false);
		this.entities.remove(concert.songs.remove(2));
		factory.unwrap(SessionFactory.class)
			.inTransaction((session) -> session.remove(session.find(Concert.class, concert.id).songs.remove(2)));
		assertThatExceptionOfType(OptimisticLockingFailureException.class)
			.isThrownBy(() -> lock(() -> fail("The method must not run")));
	}

	private Flyer flyer() throws SQLException {
		Flyer flyer = new Flyer();
		flyer.image = new SerialBlob(new byte[] { 1 });
		flyer.proof = new Model.Proof();
		flyer.proof.scan = new SerialBlob(new byte[] { 4 });
		return loaded(flyer);
	}

	private Concert concert(boolean inverse) {
		Concert concert = new Concert();
		for (int i = 0; i < 3; i++) {
			concert.add(inverse);
		}
		return loaded(concert);
	}

	private static List<Long> ids(List<Song> songs) {
		return songs.stream().map((song) -> song.id).toList();
	}

	private void delete(Song song) {
		commit(() -> this.entities.createQuery("delete from m_song where id = " + song.id).executeUpdate());
	}

	@SuppressWarnings("unchecked")
	private <T extends Model.Generated> T loaded(T entity) {
		commit(() -> this.entities.persist(entity));
		this.entities.clear();
		return context.getBean(TransactionTemplate.class)
			.execute((status) -> (T) this.entities.find(entity.getClass(), entity.id));
	}

	@SuppressWarnings("unchecked")
	private static <T extends Model.Generated> void elsewhere(T entity, ThrowingConsumer<T> work) {
		factory.unwrap(SessionFactory.class)
			.inTransaction((session) -> work.accept((T) session.find(entity.getClass(), entity.id)));
	}

	private void saveUnderLock() {
		lock(() -> commit(this.entities::flush));
	}

	private static void lock(Runnable work) {
		context.getBean(LockTemplate.class).executeWithoutResult(LockRequest.of("concert"), (lease) -> work.run());
	}

	private static void commit(Runnable work) {
		context.getBean(TransactionTemplate.class).executeWithoutResult((status) -> work.run());
	}

}
