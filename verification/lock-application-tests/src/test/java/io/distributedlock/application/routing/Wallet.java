package io.distributedlock.application.routing;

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

	@ElementCollection
	Set<String> labels = new HashSet<>();

}
