package io.distributedlock.application.deployment;

/**
 * Runs units of work in the name of one instance.
 */
record Worker(String instance, Ledger ledger, Infrastructure infrastructure) {

	void run(Work work) {
		this.ledger.run(work, this.instance);
	}

	void consumeAsLeader() {
		this.infrastructure.send(Infrastructure.LEADER_QUEUE);
		run(Work.LEADER_CONTAINER);
	}

}
