package io.distributedlock.application.transactions;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;

@Entity
@Table(name = "rule_account")
public class Account {

	@Id
	String id;

	int balance;

	protected Account() {
	}

}
