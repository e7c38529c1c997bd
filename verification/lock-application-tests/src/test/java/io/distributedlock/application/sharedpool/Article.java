package io.distributedlock.application.sharedpool;

import java.util.HashSet;
import java.util.Set;

import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;

@Entity(name = "pool_article")
class Article {

	@Id
	long id;

	int sold;

	@ElementCollection
	Set<String> labels = new HashSet<>();

}
