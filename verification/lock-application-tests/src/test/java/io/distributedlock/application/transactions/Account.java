package io.distributedlock.application.transactions;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import jakarta.validation.constraints.Max;

@Entity
@Table(name = "rule_account")
public class Account {

	@Id
	String id;

	@Max(1000)
	int balance;

	protected Account() {
	}

}
