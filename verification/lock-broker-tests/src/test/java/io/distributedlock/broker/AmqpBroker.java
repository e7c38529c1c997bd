package io.distributedlock.broker;

import java.nio.file.Path;
import java.util.Map;

import io.distributedlock.testsupport.FreePorts;
import org.apache.qpid.server.SystemLauncher;

import org.springframework.core.io.ClassPathResource;

/**
 * Runs Qpid on 127.0.0.1, with the protocol and the default user of RabbitMQ.
 */
final class AmqpBroker implements AutoCloseable {

	private final String port = Integer.toString(FreePorts.reserve());

	private final SystemLauncher launcher = new SystemLauncher();

	AmqpBroker(Path directory) throws Exception {
		Map<String, String> variables = Map.of("qpid.amqp_port", this.port, "qpid.work_dir", directory.toString());
		this.launcher.startup(Map.of("type", "Memory", "context", variables, "initialConfigurationLocation",
				new ClassPathResource("qpid.json").getURL().toString()));
	}

	String[] properties() {
		return new String[] { "spring.rabbitmq.host=127.0.0.1", "spring.rabbitmq.port=" + this.port };
	}

	@Override
	public void close() {
		this.launcher.shutdown();
	}

}
