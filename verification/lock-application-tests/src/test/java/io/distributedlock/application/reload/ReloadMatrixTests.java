package io.distributedlock.application.reload;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.Servers;
import io.distributedlock.application.transactions.TransactionDatabase;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.SessionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.beans.BeanUtils;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Compares generated requests with and without the lock. If a previous holder has changed
 * the entity, the result must equal that of a request that begins after the change. Only
 * a request that has also modified the entity may be rejected. The test prints the
 * verdict for each cell.
 */
@Tag("all")
class ReloadMatrixTests {

	private EntityManagerFactory factory;

	private TransactionTemplate transaction;

	private LockTemplate locks;

	private long id;

	@Test
	void sampleLosesNoChangeAndInventsNoConflict() {
		check(false, true, 5);
	}

	@ParameterizedTest
	@CsvSource({ "false, false", "true, false", "false, true", "true, true" })
	void noCellLosesAChangeOrInventsAConflict(boolean versioned, boolean enhanced) {
		check(versioned, enhanced, 1);
	}

	private void check(boolean versioned, boolean enhanced, int step) {
		SampleLoader loader = new SampleLoader(versioned, enhanced);
		List<Cell> cells = cells(loader);
		List<String> failures = new ArrayList<>();
		Map<Cell, String> references = new HashMap<>();
		try (ConfigurableApplicationContext context = start(loader)) {
			this.factory = context.getBean(EntityManagerFactory.class);
			this.transaction = context.getBean(TransactionTemplate.class);
			this.locks = context.getBean(LockTemplate.class);
			for (int i = 0; i < cells.size(); i += step) {
				Cell cell = cells.get(i);
				String verdict = verdict(cell,
						references.computeIfAbsent(cell.reference(), (same) -> run(same, false)));
				System.out.println("versioned=" + versioned + " enhanced=" + enhanced + " " + cell + " " + verdict);
				if (!verdict.equals("RIGHT") && !(verdict.equals("REJECTED") && cell.mayConflict())) {
					failures.add(cell + " " + verdict);
				}
			}
		}
		assertThat(cells).isNotEmpty();
		assertThat(failures).isEmpty();
	}

	private static ConfigurableApplicationContext start(SampleLoader loader) {
		PersistenceManagedTypes types = PersistenceManagedTypes.of(loader.classes()
			.stream()
			.filter((type) -> type.isAnnotationPresent(Entity.class))
			.map(Class::getName)
			.toArray(String[]::new));
		ClassLoader original = ClassUtils.overrideThreadContextClassLoader(loader);
		try {
			return new SpringApplicationBuilder(new DefaultResourceLoader(loader), Application.class)
				.initializers((context) -> context.getBeanFactory().registerSingleton("types", types))
				.run(Servers.argumentsOn(TransactionDatabase.url(), "--spring.main.web-application-type=none",
						"--distributed-lock.jdbc.enabled=false", "--spring.jpa.hibernate.ddl-auto=create-drop",
						"--spring.datasource.hikari.transaction-isolation=TRANSACTION_READ_COMMITTED"));
		}
		finally {
			ClassUtils.overrideThreadContextClassLoader(original);
		}
	}

	private static List<Cell> cells(SampleLoader loader) {
		List<Cell> cells = new ArrayList<>();
		for (Class<?> type : loader.classes()) {
			if (Sample.class.isAssignableFrom(type) && type.isAnnotationPresent(Entity.class)) {
				for (Edit edit : Edit.values()) {
					for (int flags = 0; flags < 8; flags++) {
						cells.add(new Cell(type.asSubclass(Sample.class), edit, (flags & 4) != 0, (flags & 2) != 0,
								(flags & 1) != 0));
					}
				}
			}
		}
		return cells;
	}

	private String verdict(Cell cell, String expected) {
		try {
			String actual = run(cell, true);
			return actual.equals(expected) ? "RIGHT" : "WRONG " + actual + " instead of " + expected;
		}
		catch (OptimisticLockingFailureException ex) {
			return "REJECTED";
		}
		catch (RuntimeException ex) {
			return "FAILED " + ex;
		}
	}

	/** Returns what the request has seen under the lock, and what it has stored. */
	private String run(Cell cell, boolean locked) {
		EntityManager entities = this.factory.createEntityManager();
		TransactionSynchronizationManager.bindResource(this.factory, new EntityManagerHolder(entities));
		try (entities) {
			Sample sample = prepare(cell, entities, cell.changed() && !locked);
			if (cell.changed() && locked) {
				changeElsewhere(cell);
			}
			String seen = cell.inTransaction() ? this.transaction.execute((status) -> request(cell, sample, locked))
					: request(cell, sample, locked);
			return seen + ", "
					+ elsewhere(cell, (stored) -> stored.state() + (cell.changed() ? "" : " v" + stored.version()));
		}
		finally {
			TransactionSynchronizationManager.unbindResource(this.factory);
		}
	}

	private Sample prepare(Cell cell, EntityManager entities, boolean changed) {
		Sample saved = BeanUtils.instantiateClass(cell.mapping());
		saved.identify(++this.id);
		this.transaction.executeWithoutResult((status) -> entities.persist(saved));
		if (cell.justSaved()) {
			return saved;
		}
		if (changed) {
			changeElsewhere(cell);
		}
		entities.clear();
		return this.transaction.execute((status) -> {
			Sample loaded = entities.find(cell.mapping(), this.id);
			assertThat(loaded.value().toString()).isNotEmpty();
			return loaded;
		});
	}

	private String request(Cell cell, Sample sample, boolean locked) {
		cell.edit().action.accept(sample);
		IntConsumer retained = sample.editor();
		Supplier<String> work = () -> this.transaction.execute((status) -> {
			String seen = sample.value().toString();
			// A second change would hide that Hibernate has forgotten the first one.
			if (cell.edit() == Edit.NONE || cell.justSaved() || cell.changed()) {
				(cell.changed() ? sample.editor() : retained).accept(4);
			}
			return seen;
		});
		return locked ? this.locks.execute(LockRequest.of("sample", 1), (lease) -> work.get()) : work.get();
	}

	private void changeElsewhere(Cell cell) {
		elsewhere(cell, (sample) -> {
			sample.editor().accept(2);
			return "";
		});
	}

	private String elsewhere(Cell cell, Function<Sample, String> work) {
		return this.factory.unwrap(SessionFactory.class)
			.fromTransaction((session) -> work.apply(session.find(cell.mapping(), this.id)));
	}

	/** What the request does before the lock. */
	enum Edit {

		NONE(Sample::value), VALUE((sample) -> sample.editor().accept(1)), OTHER_PROPERTY(Sample::changeOtherProperty),
		REPLACED_COLLECTION(Sample::replaceCollection);

		private final Consumer<Sample> action;

		Edit(Consumer<Sample> action) {
			this.action = action;
		}

	}

	record Cell(Class<? extends Sample> mapping, Edit edit, boolean justSaved, boolean inTransaction, boolean changed) {

		/** Without the lock, the position of the transaction makes no difference. */
		Cell reference() {
			return new Cell(this.mapping, this.edit, this.justSaved && !this.changed, false, this.changed);
		}

		/** Nothing can prove that the request has not modified the encrypted bean. */
		boolean mayConflict() {
			String name = this.mapping.getSimpleName();
			boolean merges = this.edit == Edit.VALUE && name.matches("Value(Set|Bag|Map)|NoEquals");
			return this.changed && !merges && (this.edit != Edit.NONE || name.equals("EncryptedBean"));
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	static class Application {

	}

}
