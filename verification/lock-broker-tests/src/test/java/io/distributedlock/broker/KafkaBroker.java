package io.distributedlock.broker;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;

import io.distributedlock.testsupport.FreePorts;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import kafka.tools.StorageTool;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Time;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs Kafka on 127.0.0.1. The broker of spring-kafka-test would listen on all addresses.
 */
final class KafkaBroker implements AutoCloseable {

	private static final String CONFIGURATION = """
			process.roles=controller,broker
			node.id=0
			listeners=PLAINTEXT://%1$s,CONTROLLER://127.0.0.1:%2$s
			controller.quorum.voters=0@127.0.0.1:%2$s
			controller.listener.names=CONTROLLER
			log.dirs=%3$s
			log.cleaner.dedupe.buffer.size=4000000
			offsets.topic.num.partitions=1
			offsets.topic.replication.factor=1
			transaction.state.log.num.partitions=1
			transaction.state.log.replication.factor=1
			transaction.state.log.min.isr=1
			group.initial.rebalance.delay.ms=0
			auto.create.topics.enable=false
			""";

	private final String address = "127.0.0.1:" + FreePorts.reserve();

	private final KafkaRaftServer server;

	KafkaBroker(Path directory) throws IOException {
		String text = CONFIGURATION.formatted(this.address, FreePorts.reserve(),
				directory.resolve("data").toString().replace('\\', '/'));
		Path file = Files.writeString(directory.resolve("server.properties"), text);
		String[] format = { "format", "--config", file.toString(), "--cluster-id=" + Uuid.randomUuid() };
		assertThat(StorageTool.execute(format, System.out)).isZero();
		Properties properties = new Properties();
		properties.load(new StringReader(text));
		this.server = new KafkaRaftServer(KafkaConfig.fromProps(properties), Time.SYSTEM);
		this.server.startup();
	}

	void createTopic(String name) {
		try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", this.address))) {
			admin.createTopics(List.of(new NewTopic(name, 1, (short) 1)))
				.all()
				.toCompletionStage()
				.toCompletableFuture()
				.join();
		}
	}

	String address() {
		return this.address;
	}

	String property() {
		return "spring.kafka.bootstrap-servers=" + this.address;
	}

	@Override
	public void close() {
		this.server.shutdown();
		this.server.awaitShutdown();
	}

}
