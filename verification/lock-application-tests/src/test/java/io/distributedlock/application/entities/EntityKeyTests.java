package io.distributedlock.application.entities;

import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

import io.distributedlock.LockContext;
import io.distributedlock.application.Servers;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.key.LockKeyConverter;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.Hibernate;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.beans.BeanUtils;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests for keys that contain entities, with Lombok and Hibernate.
 */
@Tag("gate")
class EntityKeyTests {

	private static final String SOURCE = """
			package bank;

			import jakarta.persistence.*;
			import lombok.*;

			@Data @Entity(name = "KeyAccount")
			class Account { @Id Long id; int balance; }

			@Getter @Setter @MappedSuperclass
			class Base { @Id Long id; }

			@Data @EqualsAndHashCode(callSuper = false) @Entity(name = "KeyWallet")
			class Wallet extends Base { int balance; }

			@Data @EqualsAndHashCode(of = "number") @Entity(name = "KeyCard")
			class Card { @Id Long number; int balance; }

			@Data @EqualsAndHashCode(of = "iban") @Entity(name = "KeyGiro")
			class Giro { @Id Long id; @org.hibernate.annotations.NaturalId String iban; }

			@Data @EqualsAndHashCode(of = "uuid") @Entity
			class Loan { @Id Long id; java.util.UUID uuid; int balance; }

			@Value
			class Transfer { long from; long to; }

			class Deposits {
				@io.distributedlock.spring.DistributedLock(name = "account", key = "#account")
				public void deposit(Account account) {}
				@io.distributedlock.spring.DistributedLock(name = "account", lockAll = "#wallets")
				public void close(java.util.List<Wallet> wallets) {}
				@io.distributedlock.spring.DistributedLock(name = "account", key = { "#account.id", "#card", "#giro", "#loan", "#transfer" })
				public void correct(Account account, Card card, Giro giro, Loan loan, Transfer transfer) {}
			}
			""";

	@TempDir
	static Path classes;

	@BeforeAll
	static void compile() throws Exception {
		Path source = Files.writeString(classes.resolve("Bank.java"), SOURCE);
		// In a separate process, because Lombok modifies the compiler.
		Process javac = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "javac").toString(),
				"-parameters", "-processorpath", "target/lombok.jar", "-cp",
				"target/lombok.jar" + File.pathSeparator + System.getProperty("java.class.path"), "-d",
				classes.toString(), source.toString())
			.redirectErrorStream(true)
			.start();
		String messages = new String(javac.getInputStream().readAllBytes());
		assertThat(javac.waitFor()).as(messages).isZero();
	}

	@Test
	void storedEntityWhoseKeyContainsItsStateIsRejectedAndAProxyHasTheKeyOfItsEntity() throws Exception {
		run(false, (context, entities) -> {
			Keys keys = context.getBean(Keys.class);
			Object proxy = entities.getReference(type("Card"), 1L);
			assertThat(keys.of(proxy)).isEqualTo("row:1");
			assertThat(Hibernate.isInitialized(proxy)).isFalse();
			entities.clear();
			assertThat(keys.of(List.of(proxy))).isEqualTo(keys.of(List.of(entities.find(type("Card"), 1L))));
			assertThat(keys.of(entities.getReference(type("Giro"), 1L))).isEqualTo("row:DE01");
			assertRejected(() -> keys.concatenated(entities.getReference(type("Account"), 1L)), "Account");
			assertRejected(() -> keys.of(entities.getReference(type("Account"), 1L)), "Account");
			entities.clear();
			Object account = entities.find(type("Account"), 1L);
			assertRejected(() -> keys.of(account), "Account");
			assertRejected(() -> keys.of(List.of(account)), "Account");
			assertRejected(() -> keys.concatenated(account), "Account");
			assertThat(keys.byId(account)).isEqualTo("row:1");
			// The key is that of the released versions.
			assertThat(keys.confirmed(account)).isEqualTo("row:%2850%2C1%29");
			Object wallet = BeanUtils.instantiateClass(type("Wallet"));
			assertThat(keys.of(wallet)).as("a new entity").isEqualTo("row:0");
			ReflectionTestUtils.setField(wallet, "id", 1L);
			assertRejected(() -> keys.of(wallet), "Wallet");
		});
	}

	@Test
	void converterGivesOneRowOneLock() throws Exception {
		run(true, (context, entities) -> {
			Keys keys = context.getBean(Keys.class);
			assertThat(keys.of(entities.getReference(type("Account"), 1L))).isEqualTo("row:1");
			entities.clear();
			Object account = entities.find(type("Account"), 1L);
			ReflectionTestUtils.setField(account, "balance", 51);
			assertThat(keys.of(account)).isEqualTo("row:1");
			entities.clear();
		});
	}

	private static void assertRejected(Runnable call, String entity) {
		assertThatIllegalArgumentException().isThrownBy(call::run)
			.withMessageContainingAll("a stored bank." + entity, "Append .id", "LockKeyConverter<" + entity + ">",
					"To accept this risk and keep the current lock, write name = \"${:");
	}

	private static Class<?> type(String name) {
		return ClassUtils.resolveClassName("bank." + name, null);
	}

	private static void run(boolean converter, BiConsumer<ConfigurableApplicationContext, EntityManager> test)
			throws Exception {
		ClassLoader original = Thread.currentThread().getContextClassLoader();
		try (URLClassLoader loader = new URLClassLoader(new URL[] { classes.toUri().toURL() }, original)) {
			Thread.currentThread().setContextClassLoader(loader);
			try (ConfigurableApplicationContext context = start(converter)) {
				Servers.POSTGRES.query(
						"INSERT INTO key_account (id, balance) VALUES (1, 50); INSERT INTO key_card (number, balance) VALUES (1, 50);"
								+ " INSERT INTO key_giro (id, iban) VALUES (1, 'DE01')");
				try (EntityManager entities = context.getBean(EntityManagerFactory.class).createEntityManager()) {
					test.accept(context, entities);
				}
			}
		}
		finally {
			Thread.currentThread().setContextClassLoader(original);
		}
	}

	private static ConfigurableApplicationContext start(boolean converter) {
		return new SpringApplicationBuilder(Application.class, Keys.class, type("Deposits"))
			.initializers((GenericApplicationContext context) -> {
				context.registerBean(PersistenceManagedTypes.class,
						() -> PersistenceManagedTypes.of(Stream.of("Account", "Wallet", "Card", "Giro")
							.map((name) -> "bank." + name)
							.toArray(String[]::new)));
				if (converter) {
					context.registerBean(LockKeyConverter.class, () -> LockKeyConverter.of(type("Account"),
							(account) -> ReflectionTestUtils.invokeGetterMethod(account, "id")));
				}
			})
			.run(Servers.arguments("--spring.main.web-application-type=none",
					"--spring.jpa.hibernate.ddl-auto=create-drop"));
	}

	@EnableAutoConfiguration
	static class Application {

	}

	static class Keys {

		@DistributedLock(name = "row", key = "#value")
		public String of(Object value) {
			return LockContext.leases().get(0).key().id();
		}

		@DistributedLock(name = "${:row}", key = "#value")
		public String confirmed(Object value) {
			return LockContext.leases().get(0).key().id();
		}

		@DistributedLock(name = "row", key = "#value.id")
		public String byId(Object value) {
			return LockContext.leases().get(0).key().id();
		}

		@DistributedLock(name = "text", key = "'row-' + #value")
		public void concatenated(Object value) {
		}

	}

}
