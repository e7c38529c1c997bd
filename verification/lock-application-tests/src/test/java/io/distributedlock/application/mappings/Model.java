package io.distributedlock.application.mappings;

import java.io.Serializable;
import java.math.BigDecimal;
import java.sql.Blob;
import java.sql.Clob;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

import jakarta.persistence.Access;
import jakarta.persistence.AccessType;
import jakarta.persistence.AttributeConverter;
import jakarta.persistence.CascadeType;
import jakarta.persistence.Column;
import jakarta.persistence.ConstraintMode;
import jakarta.persistence.Convert;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.EnumType;
import jakarta.persistence.Enumerated;
import jakarta.persistence.FetchType;
import jakarta.persistence.ForeignKey;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.IdClass;
import jakarta.persistence.Inheritance;
import jakarta.persistence.InheritanceType;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.JoinTable;
import jakarta.persistence.ManyToMany;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.MapKeyColumn;
import jakarta.persistence.MappedSuperclass;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OneToOne;
import jakarta.persistence.OrderBy;
import jakarta.persistence.OrderColumn;
import jakarta.persistence.PostLoad;
import jakarta.persistence.SecondaryTable;
import jakarta.persistence.Transient;
import jakarta.persistence.Version;
import org.hibernate.annotations.Any;
import org.hibernate.annotations.AnyDiscriminatorValue;
import org.hibernate.annotations.AnyKeyJavaClass;
import org.hibernate.annotations.DynamicInsert;
import org.hibernate.annotations.Formula;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.annotations.SQLRestriction;
import org.hibernate.type.SqlTypes;

/**
 * Entities with the ordinary mappings, and one with a mapping that cannot be compared.
 */
final class Model {

	private Model() {
	}

	enum State {

		OPEN, PAID

	}

	/** Its {@code equals} ignores a part that is stored. */
	record Code(String text) implements Serializable {

		@Override
		public boolean equals(Object other) {
			return other instanceof Code code && code.text.equalsIgnoreCase(this.text);
		}

		@Override
		public int hashCode() {
			return this.text.length();
		}

	}

	static class CodeConverter implements AttributeConverter<Code, String> {

		@Override
		public String convertToDatabaseColumn(Code code) {
			return code.text();
		}

		@Override
		public Code convertToEntityAttribute(String text) {
			return new Code(text);
		}

	}

	static class Label {

		public String color = "red";

	}

	@Embeddable
	static class Address {

		String town = "a";

		@ManyToOne(fetch = FetchType.LAZY)
		Item sign;

	}

	@Embeddable
	static class Contact {

		String phone = "1";

		@ElementCollection
		Set<String> mails = new HashSet<>(Set.of("a"));

	}

	@MappedSuperclass
	static class Counted {

		@Transient
		int loads;

		@PostLoad
		void loaded() {
			this.loads++;
		}

	}

	@MappedSuperclass
	static class Numbered extends Counted {

		@Id
		long id;

		int amount;

	}

	@Entity(name = "m_item")
	static class Item extends Numbered {

	}

	@Entity(name = "m_order")
	@SecondaryTable(name = "m_extra")
	static class Order extends Numbered {

		@Version
		long version;

		@Enumerated(EnumType.STRING)
		State state = State.OPEN;

		State former = State.OPEN;

		@Convert(converter = CodeConverter.class)
		Code code = new Code("a");

		BigDecimal price = BigDecimal.ONE;

		Instant sent = Instant.ofEpochSecond(1_000_000);

		Date paid = new Date(1_000_000_000);

		byte[] bytes = { 1 };

		@JdbcTypeCode(SqlTypes.JSON)
		Label label = new Label();

		@Column(table = "m_extra")
		String note = "a";

		@Formula("(select count(*) from m_item i where i.amount = 99)")
		int computed;

		Address address = new Address();

		Contact contact = new Contact();

		@ManyToOne(fetch = FetchType.LAZY)
		Item item;

		@OneToOne(mappedBy = "order")
		Invoice invoice;

		@OneToMany(mappedBy = "order", cascade = CascadeType.ALL, orphanRemoval = true)
		@OrderBy("amount")
		List<Line> lines = new ArrayList<>();

		@OneToMany
		@JoinColumn(name = "order_id", nullable = false)
		Set<Payment> payments = new HashSet<>();

		@ManyToMany
		Set<Item> gifts = new HashSet<>();

		@ElementCollection
		@OrderColumn(name = "place")
		List<String> steps = new ArrayList<>(List.of("a", "b"));

		@ElementCollection
		Map<String, Integer> fees = new HashMap<>(Map.of("a", 1));

		@ElementCollection
		List<Address> stops = new ArrayList<>(List.of(new Address()));

	}

	@Entity(name = "m_invoice")
	@SQLRestriction("amount >= 0")
	static class Invoice extends Counted {

		@Id
		UUID id = UUID.randomUUID();

		int amount;

		@OneToOne
		Order order;

	}

	@Entity(name = "m_line")
	@IdClass(LineId.class)
	static class Line extends Counted {

		@Id
		@ManyToOne
		Order order;

		@Id
		int place;

		int amount;

	}

	@SuppressWarnings("serial")
	static class LineId implements Serializable {

		long order;

		int place;

		@Override
		public boolean equals(Object other) {
			return other instanceof LineId id && id.order == this.order && id.place == this.place;
		}

		@Override
		public int hashCode() {
			return this.place;
		}

	}

	@Entity(name = "m_stock")
	static class Stock extends Counted {

		@EmbeddedId
		StockId id;

		int amount;

	}

	@Embeddable
	record StockId(long shelf, String store) implements Serializable {
	}

	@Entity(name = "m_payment")
	@Inheritance(strategy = InheritanceType.JOINED)
	static class Payment extends Numbered {

	}

	@Entity(name = "m_card")
	static class Card extends Payment {

		int fee;

	}

	@Entity(name = "m_person")
	static class Person extends Numbered {

	}

	@Entity(name = "m_buyer")
	static class Buyer extends Person {

		int points;

		/** Hibernate joins a restricted entity, even to read its id. */
		@ManyToOne
		Invoice unpaid;

		@ManyToMany
		Set<Invoice> paid = new HashSet<>();

	}

	@Entity(name = "m_coupon")
	@Inheritance(strategy = InheritanceType.TABLE_PER_CLASS)
	static class Coupon extends Numbered {

	}

	@Entity(name = "m_voucher")
	static class Voucher extends Coupon {

	}

	@Entity(name = "m_archive")
	static class Archive extends Numbered {

		/** Is serialized. */
		Code code = new Code("a");

	}

	@Entity(name = "m_wishes")
	static class Wishes extends Numbered {

		@ManyToMany
		@JoinTable(name = "m_wish", inverseForeignKey = @ForeignKey(ConstraintMode.NO_CONSTRAINT))
		Set<Item> items = new HashSet<>();

		@ElementCollection
		List<BigDecimal> prices = new ArrayList<>(List.of(new BigDecimal("1.004")));

	}

	@Embeddable
	static class Period {

		java.sql.Date begins = new java.sql.Date(1_700_000_000_123L);

		BigDecimal fee = new BigDecimal("1.004");

		int days;

	}

	static class Palette {

		public Set<Label> labels = new HashSet<>();

	}

	@Entity(name = "m_rental")
	@DynamicInsert
	static class Rental extends Numbered {

		@Version
		long version;

		String renter;

		double rate = 0.004;

		Period period = new Period();

		@JdbcTypeCode(SqlTypes.JSON)
		Palette palette;

	}

	/** Has no {@code @PostLoad}. */
	@MappedSuperclass
	static class Generated {

		@Id
		@GeneratedValue(strategy = GenerationType.IDENTITY)
		Long id;

		int amount;

	}

	@Entity(name = "m_song")
	static class Song extends Generated {

		@ManyToOne
		Concert encore;

	}

	/** Cannot be compared, because of its serialized value. */
	@Entity(name = "m_artist")
	static class Artist extends Generated {

		Code code = new Code("a");

	}

	@Embeddable
	static class Hall {

		int doors;

		@Column(updatable = false)
		int taken;

	}

	static class Program {

		public String title;

		public List<String> acts = new ArrayList<>(List.of("a", "b"));

	}

	@Entity(name = "m_concert")
	static class Concert extends Generated {

		@Column(updatable = false)
		int sold;

		Hall hall = new Hall();

		@ManyToOne(cascade = CascadeType.ALL)
		@JoinColumn(name = "host_id")
		Artist host;

		@Column(name = "host_id", insertable = false, updatable = false)
		Long hostId;

		@ManyToMany
		Set<Artist> artists = new HashSet<>();

		@ManyToMany
		@JoinTable(name = "m_star")
		@SQLRestriction("amount = 0")
		Set<Artist> stars = new HashSet<>();

		@OneToMany(cascade = CascadeType.ALL)
		@JoinColumn(name = "concert_id")
		@OrderColumn
		List<Song> songs = new ArrayList<>();

		@OneToMany(cascade = CascadeType.ALL, mappedBy = "encore")
		@OrderColumn
		List<Song> encores = new ArrayList<>();

		@OneToMany(cascade = CascadeType.ALL, orphanRemoval = true)
		@JoinColumn(name = "request_id")
		@MapKeyColumn(name = "guest", nullable = true)
		Map<String, Song> requests = new HashMap<>();

		Song add(boolean encore) {
			Song song = new Song();
			song.encore = encore ? this : null;
			(encore ? this.encores : this.songs).add(song);
			return song;
		}

	}

	@Entity(name = "m_playlist")
	static class Playlist extends Generated {

		@OneToMany(cascade = CascadeType.ALL, orphanRemoval = true)
		@JoinColumn(name = "playlist_id")
		@OrderColumn
		List<Ticket> entries = new ArrayList<>();

	}

	@Entity(name = "m_evening")
	static class Evening extends Generated {

		@JdbcTypeCode(SqlTypes.JSON)
		Program program = new Program();

		Blob poster;

		Clob review;

	}

	@Entity(name = "m_flyer")
	static class Flyer extends Generated {

		@Version
		int version;

		Blob image;

		Proof proof;

	}

	@Embeddable
	static class Proof {

		int approvals;

		Blob scan;

	}

	/** Compares its fields, as a Kotlin data class does. */
	@Entity(name = "m_ticket")
	static class Ticket extends Generated {

		@Override
		public boolean equals(Object other) {
			return other instanceof Ticket ticket && hashCode() == ticket.hashCode();
		}

		@Override
		public int hashCode() {
			return Objects.hash(this.id, this.amount);
		}

	}

	@Entity(name = "m_basket")
	static class Basket extends Generated {

		@OneToMany
		@JoinColumn(name = "basket_id")
		Set<Ticket> tickets = new HashSet<>();

		@Transient
		int total;

		@PostLoad
		void sum() {
			this.total = this.tickets.stream().mapToInt((ticket) -> ticket.amount).sum();
		}

	}

	@Entity(name = "m_tour")
	static class Tour extends Generated {

		@ManyToMany
		Set<Artist> artists = new HashSet<>();

		@Transient
		int total;

		@PostLoad
		void sum() {
			this.total = this.artists.stream().mapToInt((artist) -> artist.amount).sum();
		}

	}

	@Entity(name = "m_club")
	static class Club extends Generated {

		@Transient
		List<Fan> members = new ArrayList<>();

		@Access(AccessType.PROPERTY)
		@OneToMany(mappedBy = "club")
		List<Fan> getFans() {
			return Collections.unmodifiableList(this.members);
		}

		void setFans(List<Fan> fans) {
			this.members = fans;
		}

	}

	@Entity(name = "m_fan")
	static class Fan extends Generated {

		@ManyToOne
		Club club;

	}

	@Entity(name = "m_remark")
	static class Remark extends Numbered {

		@Any
		@AnyKeyJavaClass(Long.class)
		@AnyDiscriminatorValue(discriminator = "item", entity = Item.class)
		@Column(name = "kind")
		@JoinColumn(name = "subject")
		Object subject;

	}

}
