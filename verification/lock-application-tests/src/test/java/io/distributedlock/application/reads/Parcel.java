package io.distributedlock.application.reads;

import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

import jakarta.persistence.CascadeType;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.type.SqlTypes;

/**
 * Has a value object, a JSON column whose class has no {@code equals}, and children.
 */
@Entity
class Parcel {

	@Id
	String id = "";

	String note = "";

	Instant sent = Instant.ofEpochSecond(1, 123_456_789);

	@Embedded
	Money price = new Money();

	@JdbcTypeCode(SqlTypes.JSON)
	Label label = new Label();

	@OneToMany(mappedBy = "parcel", cascade = CascadeType.ALL, orphanRemoval = true)
	List<Thing> things = new ArrayList<>();

	protected Parcel() {
	}

	Parcel(String id) {
		this.id = id;
	}

	@Embeddable
	static class Money {

		BigDecimal amount = BigDecimal.ONE;

		String currency = "EUR";

	}

	static class Label {

		public String color = "red";

	}

	@Entity(name = "Thing")
	static class Thing {

		@Id
		String id = "";

		@ManyToOne
		Parcel parcel = new Parcel();

		protected Thing() {
		}

		Thing(String id, Parcel parcel) {
			this.id = id;
			this.parcel = parcel;
		}

	}

}
