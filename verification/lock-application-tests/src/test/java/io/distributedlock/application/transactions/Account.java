package io.distributedlock.application.transactions;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import jakarta.validation.constraints.Max;
import org.hibernate.annotations.FilterDef;

@Entity
@Table(name = "rule_account")
@FilterDef(name = "tenant")
public class Account {

	@Id
	String id;

	@Max(1000)
	int balance;

	protected Account() {
	}

}
