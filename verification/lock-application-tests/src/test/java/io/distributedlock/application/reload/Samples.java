package io.distributedlock.application.reload;

import java.io.Serializable;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;

import jakarta.persistence.AttributeConverter;
import jakarta.persistence.Basic;
import jakarta.persistence.CascadeType;
import jakarta.persistence.Column;
import jakarta.persistence.Convert;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Entity;
import jakarta.persistence.FetchType;
import jakarta.persistence.Id;
import jakarta.persistence.Lob;
import jakarta.persistence.ManyToMany;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.MappedSuperclass;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OrderColumn;
import jakarta.persistence.PostLoad;
import jakarta.persistence.Transient;
import jakarta.persistence.Version;
import org.hibernate.annotations.ColumnDefault;
import org.hibernate.annotations.DynamicInsert;
import org.hibernate.annotations.Formula;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.annotations.SoftDelete;
import org.hibernate.type.SqlTypes;

/**
 * The mappings of {@link ReloadMatrixTests}.
 */
final class Samples {

	private Samples() {
	}

	static List<String> sorted(Collection<?> values) {
		return values.stream().map(String::valueOf).sorted().toList();
	}

	@MappedSuperclass
	abstract static class Base implements Sample {

		@Id
		long id;

		@Version
		int version;

		int other;

		@ElementCollection
		Set<String> tags = new HashSet<>();

		@Override
		public void identify(long id) {
			this.id = id;
		}

		@Override
		public void changeOtherProperty() {
			this.other++;
		}

		@Override
		public void replaceCollection() {
			this.tags = new HashSet<>(Set.of("new"));
		}

		@Override
		public String state() {
			return value() + " " + this.other + " " + this.tags;
		}

		@Override
		public int version() {
			return this.version;
		}

	}

	/** Has no {@code equals}, and is not serializable. */
	static class Bean {

		public int amount;

	}

	/** Has no {@code equals}, and no JSON form. */
	@SuppressWarnings("serial")
	static class Secret implements Serializable {

		int amount;

	}

	static class BeanCipher implements AttributeConverter<Bean, String> {

		@Override
		public String convertToDatabaseColumn(Bean bean) {
			return UUID.randomUUID() + ":" + bean.amount;
		}

		@Override
		public Bean convertToEntityAttribute(String text) {
			Bean bean = new Bean();
			bean.amount = Integer.parseInt(text.split(":")[1]);
			return bean;
		}

	}

	static class SecretCipher implements AttributeConverter<Secret, String> {

		@Override
		public String convertToDatabaseColumn(Secret secret) {
			return UUID.randomUUID() + ":" + secret.amount;
		}

		@Override
		public Secret convertToEntityAttribute(String text) {
			Secret secret = new Secret();
			secret.amount = Integer.parseInt(text.split(":")[1]);
			return secret;
		}

	}

	/** Has no {@code equals}. */
	@Embeddable
	static class Gift {

		int amount;

		Gift add(int amount) {
			this.amount += amount;
			return this;
		}

		@Override
		public String toString() {
			return String.valueOf(this.amount);
		}

	}

	/** Its {@code equals} ignores the amount. */
	@Embeddable
	static class Item {

		String sku = "a";

		int amount;

		void add(int amount) {
			this.amount += amount;
		}

		@Override
		public boolean equals(Object other) {
			return other instanceof Item item && item.sku.equals(this.sku);
		}

		@Override
		public int hashCode() {
			return this.sku.hashCode();
		}

		@Override
		public String toString() {
			return this.sku + this.amount;
		}

	}

	@Embeddable
	static class Contact {

		String phone = "1";

		@Column(insertable = false, updatable = false)
		@ColumnDefault("7")
		Integer filled;

		@ElementCollection
		Set<Integer> numbers = new HashSet<>();

		Set<Integer> numbers() {
			return this.numbers;
		}

	}

	@Entity(name = "r_part")
	static class Part {

		private static final AtomicLong ids = new AtomicLong();

		@Id
		long id = ids.incrementAndGet();

		int amount;

		Part add(int amount) {
			this.amount += amount;
			return this;
		}

		@Override
		public String toString() {
			return String.valueOf(this.amount);
		}

	}

	@MappedSuperclass
	abstract static class Counter extends Base {

		int amount;

		@Override
		public Object value() {
			return this.amount;
		}

		@Override
		public IntConsumer editor() {
			return this::add;
		}

		void add(int amount) {
			this.amount += amount;
		}

	}

	@Entity(name = "r_plain")
	static class Plain extends Counter {

	}

	@Entity(name = "r_filled")
	static class Filled extends Counter {

		@Column(insertable = false, updatable = false)
		@ColumnDefault("7")
		Integer readOnly;

		@Formula("amount + 1")
		int formula;

	}

	@Entity(name = "r_defaulted")
	@DynamicInsert
	static class Defaulted extends Counter {

		@ColumnDefault("7")
		Integer omitted;

	}

	@Entity(name = "r_rounded")
	static class Rounded extends Counter {

		@Column(columnDefinition = "timestamp(0)")
		Date seen = new Date(1_700_000_000_123L);

		Instant sent = Instant.ofEpochSecond(1_700_000_000, 123_456_789);

		BigDecimal price = new BigDecimal("1.004");

		@Column(columnDefinition = "decimal(9, 2)")
		double rate = 0.1 + 0.2;

		@Column(columnDefinition = "char(3)")
		String code = "a";

		@JdbcTypeCode(SqlTypes.JSON)
		String document = "{\"bb\":1,\"a\":2}";

	}

	@Entity(name = "r_largetext")
	static class LargeText extends Base {

		@Lob
		String content = "a";

		@Override
		public Object value() {
			return this.content;
		}

		@Override
		public IntConsumer editor() {
			return this::add;
		}

		void add(int amount) {
			this.content += amount;
		}

	}

	@Entity(name = "r_lazytext")
	static class LazyText extends Base {

		@Basic(fetch = FetchType.LAZY)
		String content = "a";

		@Override
		public Object value() {
			return this.content;
		}

		@Override
		public IntConsumer editor() {
			return this::add;
		}

		void add(int amount) {
			this.content += amount;
		}

	}

	@Entity(name = "r_jsonlist")
	static class JsonList extends Base {

		@JdbcTypeCode(SqlTypes.JSON)
		List<Bean> content = new ArrayList<>(List.of(new Bean()));

		@Override
		public Object value() {
			return this.content.get(0).amount;
		}

		@Override
		public IntConsumer editor() {
			List<Bean> retained = this.content;
			return (amount) -> {
				Bean next = new Bean();
				next.amount = retained.get(0).amount + amount;
				retained.set(0, next);
			};
		}

	}

	@Entity(name = "r_jsonmap")
	static class JsonMap extends Base {

		@JdbcTypeCode(SqlTypes.JSON)
		Map<String, Integer> content = new TreeMap<>(Map.of("aa", 0, "b", 0));

		@Override
		public Object value() {
			return this.content.get("b");
		}

		@Override
		public IntConsumer editor() {
			Map<String, Integer> retained = this.content;
			return (amount) -> retained.merge("b", amount, Integer::sum);
		}

	}

	@Entity(name = "r_encryptedbean")
	static class EncryptedBean extends Base {

		@Convert(converter = BeanCipher.class)
		Bean content = new Bean();

		@Override
		public Object value() {
			return this.content.amount;
		}

		@Override
		public IntConsumer editor() {
			Bean retained = this.content;
			return (amount) -> retained.amount += amount;
		}

	}

	@Entity(name = "r_encryptedsecret")
	static class EncryptedSecret extends Base {

		@Convert(converter = SecretCipher.class)
		Secret content = new Secret();

		@Override
		public Object value() {
			return this.content.amount;
		}

		@Override
		public IntConsumer editor() {
			Secret retained = this.content;
			return (amount) -> retained.amount += amount;
		}

	}

	@Entity(name = "r_serialized")
	static class Serialized extends Base {

		Secret content = new Secret();

		@Override
		public Object value() {
			return this.content.amount;
		}

		@Override
		public IntConsumer editor() {
			Secret retained = this.content;
			return (amount) -> retained.amount += amount;
		}

	}

	@Entity(name = "r_embedding")
	static class Embedding extends Base {

		Gift content = new Gift();

		@Override
		public Object value() {
			return this.content;
		}

		@Override
		public IntConsumer editor() {
			return this.content::add;
		}

	}

	@Entity(name = "r_nested")
	static class Nested extends Base {

		Contact content = new Contact();

		@Override
		public Object value() {
			return sorted(this.content.numbers());
		}

		@Override
		public IntConsumer editor() {
			return this.content.numbers()::add;
		}

	}

	@Entity(name = "r_association")
	static class Association extends Base {

		@ManyToOne(cascade = CascadeType.PERSIST, fetch = FetchType.LAZY)
		Part content = new Part();

		@Override
		public Object value() {
			return this.content;
		}

		@Override
		public IntConsumer editor() {
			return this::add;
		}

		void add(int amount) {
			this.content = new Part().add(amount);
		}

	}

	@Entity(name = "r_valueset")
	static class ValueSet extends Base {

		@ElementCollection
		Set<Integer> content = new HashSet<>(Set.of(0));

		@Override
		public Object value() {
			return sorted(this.content);
		}

		@Override
		public IntConsumer editor() {
			return this.content::add;
		}

		@Override
		public void replaceCollection() {
			this.content = new HashSet<>(this.content);
			editor().accept(8);
		}

	}

	@Entity(name = "r_valuebag")
	static class ValueBag extends Base {

		@ElementCollection
		List<Integer> content = new ArrayList<>(List.of(0, 0));

		@Override
		public Object value() {
			return sorted(this.content);
		}

		@Override
		public IntConsumer editor() {
			return this.content::add;
		}

		@Override
		public void replaceCollection() {
			this.content = new ArrayList<>(this.content);
			editor().accept(8);
		}

	}

	@Entity(name = "r_valuelist")
	static class ValueList extends Base {

		@ElementCollection
		@OrderColumn
		List<Integer> content = new ArrayList<>(List.of(0));

		@Override
		public Object value() {
			return this.content;
		}

		@Override
		public IntConsumer editor() {
			return this.content::add;
		}

		@Override
		public void replaceCollection() {
			this.content = new ArrayList<>(this.content);
			editor().accept(8);
		}

	}

	@Entity(name = "r_valuearray")
	static class ValueArray extends Base {

		@ElementCollection
		@OrderColumn
		int[] content = { 0 };

		@Override
		public Object value() {
			return this.content[0];
		}

		@Override
		public IntConsumer editor() {
			int[] retained = this.content;
			return (amount) -> retained[0] += amount;
		}

	}

	@Entity(name = "r_valuemap")
	static class ValueMap extends Base {

		@ElementCollection
		Map<Integer, Integer> content = new HashMap<>(Map.of(0, 0));

		@Override
		public Object value() {
			return new TreeMap<>(this.content);
		}

		@Override
		public IntConsumer editor() {
			Map<Integer, Integer> retained = this.content;
			return (amount) -> retained.put(amount, amount);
		}

		@Override
		public void replaceCollection() {
			this.content = new HashMap<>(this.content);
			editor().accept(8);
		}

	}

	@Entity(name = "r_roundedbag")
	static class RoundedBag extends Base {

		@ElementCollection
		List<BigDecimal> content = new ArrayList<>(List.of(new BigDecimal("0.004")));

		@Override
		public Object value() {
			return this.content.stream().mapToInt(BigDecimal::intValue).sum();
		}

		@Override
		public IntConsumer editor() {
			List<BigDecimal> retained = this.content;
			return (amount) -> retained.add(BigDecimal.valueOf(amount));
		}

	}

	@Entity(name = "r_noequals")
	static class NoEquals extends Base {

		@ElementCollection
		Set<Gift> content = new HashSet<>(Set.of(new Gift()));

		@Override
		public Object value() {
			return sorted(this.content);
		}

		@Override
		public IntConsumer editor() {
			Set<Gift> retained = this.content;
			return (amount) -> retained.add(new Gift().add(amount));
		}

		@Override
		public void replaceCollection() {
			this.content = new HashSet<>(this.content);
			editor().accept(8);
		}

	}

	@Entity(name = "r_partialequals")
	static class PartialEquals extends Base {

		@ElementCollection
		Set<Item> content = new HashSet<>(Set.of(new Item()));

		@Override
		public Object value() {
			return sorted(this.content);
		}

		@Override
		public IntConsumer editor() {
			return this.content.iterator().next()::add;
		}

	}

	@Entity(name = "r_derived")
	static class Derived extends Base {

		@ElementCollection(fetch = FetchType.EAGER)
		Set<Integer> content = new HashSet<>();

		@Transient
		int size;

		@PostLoad
		void count() {
			this.size = this.content.size();
		}

		@Override
		public Object value() {
			return this.size;
		}

		@Override
		public IntConsumer editor() {
			return this::add;
		}

		void add(int amount) {
			this.content.add(amount);
			count();
		}

	}

	@Entity(name = "r_children")
	static class Children extends Base {

		@OneToMany(cascade = CascadeType.ALL, orphanRemoval = true)
		Set<Part> content = new HashSet<>(Set.of(new Part().add(1), new Part().add(2), new Part().add(4)));

		@Override
		public Object value() {
			return sorted(this.content);
		}

		@Override
		public IntConsumer editor() {
			Set<Part> retained = this.content;
			return (amount) -> retained.removeIf((part) -> part.toString().equals(String.valueOf(amount)));
		}

	}

	@Entity(name = "r_softlinks")
	static class SoftLinks extends Base {

		@ManyToMany(cascade = CascadeType.PERSIST)
		@SoftDelete
		Set<Part> content = new HashSet<>(Set.of(new Part().add(1), new Part().add(2), new Part().add(4)));

		@Override
		public Object value() {
			return sorted(this.content);
		}

		@Override
		public IntConsumer editor() {
			Set<Part> retained = this.content;
			return (amount) -> retained.removeIf((part) -> part.toString().equals(String.valueOf(amount)));
		}

	}

}
