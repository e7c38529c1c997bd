package io.distributedlock.spring;

import java.lang.reflect.Method;
import java.security.Principal;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

import io.distributedlock.LockSettings;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.aop.TestParser;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.transaction.OnActiveTransaction;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.util.StringValueResolver;

/**
 * Applies annotations that are created at run time to the methods of {@link Shop}.
 */
public final class KeyShapes {

	final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();

	final StringValueResolver placeholders;

	final TestParser parser;

	KeyShapes() {
		MockEnvironment environment = new MockEnvironment().withProperty("app.prefix", "shop")
			.withProperty("app.shards", "4")
			.withProperty("app.key", "#id")
			.withProperty("app.quote", "it's")
			.withProperty("app.enabled", "false");
		this.beans.registerSingleton("keys", new Keys());
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS, (name) -> LockSettings.NONE,
				OnActiveTransaction.DEFER, true, null);
		this.placeholders = environment::resolveRequiredPlaceholders;
		this.parser = new TestParser(settings, this.placeholders, this.beans);
	}

	public static String hash(Isbn isbn) {
		return "h" + isbn.getRawNumber();
	}

	static Method method(String name) {
		return Arrays.stream(Shop.class.getDeclaredMethods())
			.filter((method) -> method.getName().equals(name))
			.findFirst()
			.orElseThrow();
	}

	static Object[] arguments(String method) {
		return switch (method) {
			case "findBook" -> new Object[] { new Isbn("978-3"), true };
			case "order" -> new Object[] { new OrderDto() };
			case "map" -> new Object[] { new HashMap<>(Map.of("orderNo", "A1", "size", "XL")) };
			case "types" -> new Object[] { LocalDate.of(2026, 3, 1), new Date(1000), List.of(2L, 1L), Set.of("b", "a"),
					Optional.of("x"), new Entity() };
			case "skus" -> new Object[] { new Sku("a"), List.of(new Sku("a"), new Sku("b")), new Sku[] { new Sku("a") },
					Optional.of(new Sku("a")) };
			case "pay" -> new Object[] { 17L, 2L, "o" };
			case "hashed" -> new Object[] { new Hashed(DayOfWeek.MONDAY), new Hashed("stable") };
			default -> new Object[] { 42L, "Ann", null };
		};
	}

	LockOperation parse(String name, Map<String, ?> attributes) {
		Method method = method(name);
		return this.parser.parse(MergedAnnotation.of(method, DistributedLock.class, attributes), method, Shop.class);
	}

	static class Shop {

		public void findBook(Isbn isbn, boolean checkWarehouse) {
		}

		public void ids(long id, String name, String none) {
		}

		public void twin(long id) {
		}

		public void pay(long userId, long orderId, String order) {
		}

		public void hashed(Hashed unstable, Hashed stable) {
		}

		public void order(OrderDto dto) {
		}

		public void map(Map<String, String> map) {
		}

		public void types(LocalDate day, Date date, List<Long> list, Set<String> set, Optional<String> optional,
				Entity entity) {
		}

		public void skus(Sku sku, List<Sku> skus, Sku[] array, Optional<Sku> optional) {
		}

		public String getRegion() {
			return "eu";
		}

		public String keyOf(long id) {
			return "eu-" + id;
		}

	}

	static class Keys {

		public String of(Object value) {
			return "k" + value;
		}

		public String concat(String first, String second) {
			return first + ":" + second;
		}

		public String hash(String text) {
			return "h" + text;
		}

		public String getTenant() {
			return "acme";
		}

	}

	static final class Isbn {

		private final String rawNumber;

		Isbn(String rawNumber) {
			this.rawNumber = rawNumber;
		}

		public String getRawNumber() {
			return this.rawNumber;
		}

		@Override
		public boolean equals(Object other) {
			return other instanceof Isbn isbn && Objects.equals(getRawNumber(), isbn.getRawNumber());
		}

		@Override
		public int hashCode() {
			return this.rawNumber.hashCode();
		}

	}

	static class Entity {

		long id = 9;

		long version = System.nanoTime();

		@Override
		public boolean equals(Object other) {
			return other instanceof Entity entity && this.id == entity.id;
		}

		@Override
		public int hashCode() {
			return Long.hashCode(this.id);
		}

	}

	static class Hashed implements Principal {

		private final Object value;

		Hashed(Object value) {
			this.value = value;
		}

		@Override
		public String getName() {
			return toString();
		}

		@Override
		public boolean equals(Object other) {
			return other instanceof Hashed hashed && this.value.equals(hashed.value);
		}

		@Override
		public int hashCode() {
			return Objects.hash(this.value);
		}

	}

	static class OrderDto {

		public String channel = "web";

		public Long getId() {
			return 7L;
		}

		public User getUser() {
			return new User(5, "Ann");
		}

	}

	record User(int id, String name) {
	}

	static class Sku {

		private final String code;

		Sku(String code) {
			this.code = code;
		}

		public String getCode() {
			return this.code;
		}

	}

}
