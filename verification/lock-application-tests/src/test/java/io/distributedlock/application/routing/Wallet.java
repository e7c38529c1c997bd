package io.distributedlock.application.routing;

import java.math.BigDecimal;
import java.util.HashSet;
import java.util.Set;

import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;

@Entity
class Wallet {

	@Id
	long id;

	int balance;

	BigDecimal fee;

	@ElementCollection
	Set<String> labels = new HashSet<>();

}
