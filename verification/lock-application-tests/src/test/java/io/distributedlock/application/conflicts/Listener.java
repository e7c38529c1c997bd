package io.distributedlock.application.conflicts;

import io.distributedlock.spring.DistributedLock;

import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;

/**
 * A locked after-commit listener in Spring's usual form.
 */
class Listener {

	@TransactionalEventListener
	@DistributedLock(name = "listener")
	@Transactional(propagation = Propagation.REQUIRES_NEW)
	public void on(Event event) {
		event.work().run();
	}

	record Event(Runnable work) {
	}

}
