package io.distributedlock.sample.proof;

import java.net.URI;
import java.util.List;
import java.util.stream.Stream;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * The instances of the sample on this machine, which find each other in their database.
 * Only ports are kept, so no load ever leaves 127.0.0.1.
 */
@Component
class Cluster {

	private static final Logger logger = LoggerFactory.getLogger(Cluster.class);

	private final JdbcClient jdbc;

	private final Environment environment;

	private volatile boolean closing;

	Cluster(JdbcClient jdbc, Environment environment) {
		this.jdbc = jdbc;
		this.environment = environment;
	}

	@Scheduled(fixedDelayString = "1s")
	@EventListener(ApplicationReadyEvent.class)
	void announce() {
		if (ownPort() != 0 && !this.closing) {
			this.jdbc.sql("""
					INSERT INTO sample_instance (port, pid, seen_at) VALUES (?, ?, now())
					ON CONFLICT (port) DO UPDATE SET pid = excluded.pid, seen_at = excluded.seen_at
					""").params(ownPort(), ProcessHandle.current().pid()).update();
		}
	}

	@EventListener(ContextClosedEvent.class)
	void leave() {
		this.closing = true;
		try {
			this.jdbc.sql("DELETE FROM sample_instance WHERE port = ?").param(ownPort()).update();
		}
		catch (DataAccessException ex) {
			logger.debug("Could not deregister this instance. Its registration will expire.", ex);
		}
	}

	boolean isClosing() {
		return this.closing;
	}

	/** Returns the ports of the instances that are alive, this one first. */
	List<Integer> ports() {
		return Stream.concat(Stream.of(ownPort()), members().map(Member::port)).distinct().toList();
	}

	/** Returns the base URLs of the instances that are alive, this one first. */
	List<URI> addresses() {
		return ports().stream().map((port) -> URI.create("http://127.0.0.1:" + port)).toList();
	}

	/** Returns whether this process has registered as an instance and is alive. */
	boolean contains(long pid) {
		return members().anyMatch((member) -> member.pid() == pid);
	}

	private Stream<Member> members() {
		return this.jdbc
			.sql("SELECT port, pid FROM sample_instance WHERE seen_at > now() - interval '5 seconds' ORDER BY port")
			.query(Member.class)
			.list()
			.stream()
			.filter((member) -> ProcessHandle.of(member.pid()).isPresent());
	}

	int ownPort() {
		return this.environment.getProperty("local.server.port", Integer.class, 0);
	}

	record Member(int port, long pid) {
	}

}
