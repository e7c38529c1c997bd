package io.distributedlock.store.redis.recovery;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.server.RedisCertificate;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.FreePorts;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.SslOptions;
import io.lettuce.core.resource.ClientResources;
import io.netty.resolver.DefaultAddressResolverGroup;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Redis restarts, and its name does not resolve during the pause (rule R18). The
 * instances run in a separate JVM, because a JVM selects its hosts file at startup.
 */
@Tag("all")
class VanishingNameTests {

	private static final String NAME = "redis.test";

	@TempDir
	private Path directory;

	@Test
	void holdersRestoreTheirLocksOnASingleServer() throws Exception {
		run(Setup.PLAIN);
	}

	@ParameterizedTest
	@EnumSource(names = { "TLS", "CLUSTER" })
	void holdersRestoreTheirLocks(Setup setup) throws Exception {
		run(setup);
	}

	private void run(Setup setup) throws Exception {
		Path hosts = Files.writeString(this.directory.resolve("hosts"), "127.0.0.1 localhost " + NAME + "\n");
		Path output = this.directory.resolve("output");
		Process jvm = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
				"-XX:TieredStopAtLevel=1", "-Djdk.net.hosts.file=" + hosts, "-Dsun.net.inetaddr.ttl=0", "-cp",
				System.getProperty("java.class.path"), Application.class.getName(), setup.name())
			.redirectErrorStream(true)
			.redirectOutput(output.toFile())
			.start();
		try {
			assertThat(jvm.waitFor(2, TimeUnit.MINUTES)).isTrue();
			assertThat(jvm.exitValue()).as(Files.readString(output)).isZero();
		}
		finally {
			jvm.descendants().forEach(ProcessHandle::destroyForcibly);
			jvm.destroyForcibly();
		}
	}

	enum Setup {

		PLAIN, TLS, CLUSTER

	}

	static final class Application {

		private final Deployment deployment;

		private final LettuceClientConfiguration.LettuceClientConfigurationBuilder lettuce = LettuceClientConfiguration
			.builder();

		private final JedisClientConfiguration.JedisClientConfigurationBuilder jedis = JedisClientConfiguration
			.builder();

		private Application(Deployment deployment) {
			this.deployment = deployment;
			// The default resolver of Lettuce does not read the hosts file of the JVM.
			ClientResources resources = ClientResources.builder()
				.addressResolverGroup(DefaultAddressResolverGroup.INSTANCE)
				.build();
			deployment.add(resources::shutdown);
			this.lettuce.clientResources(resources);
		}

		public static void main(String[] arguments) throws Exception {
			try (Deployment deployment = new Deployment()) {
				Application application = new Application(deployment);
				switch (Setup.valueOf(arguments[0])) {
					case PLAIN -> application.onPlainServer();
					case TLS -> application.withTls();
					case CLUSTER -> application.inCluster();
				}
			}
		}

		private void onPlainServer() throws IOException {
			RedisServerProcess redis = this.deployment.server();
			restartWithoutName(redis, factories(redis.port()));
		}

		private void withTls() throws Exception {
			RedisCertificate certificate = this.deployment.add(RedisCertificate.forName(NAME));
			int port = FreePorts.reserve();
			RedisServerProcess redis = this.deployment.add(certificate.start(port));
			TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
			trust.init(certificate.keys());
			SSLContext context = SSLContext.getInstance("TLS");
			context.init(null, trust.getTrustManagers(), null);
			SSLParameters parameters = new SSLParameters();
			parameters.setEndpointIdentificationAlgorithm("HTTPS");
			this.jedis.useSsl()
				.sslSocketFactory(context.getSocketFactory())
				.sslParameters(parameters)
				.hostnameVerifier((host, _) -> host.equals(NAME));
			SslOptions options = SslOptions.builder().trustManager(trust).build();
			this.lettuce.clientOptions(ClientOptions.builder().sslOptions(options).build()).useSsl();
			restartWithoutName(redis, factories(port));
		}

		private void inCluster() throws IOException {
			RedisServerProcess node = this.deployment.server("--cluster-enabled", "yes", "--cluster-announce-hostname",
					NAME, "--cluster-announce-ip", NAME, "--cluster-preferred-endpoint-type", "hostname");
			node.command("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
			Deployment.eventually().until(() -> node.command("CLUSTER", "INFO").contains("cluster_state:ok"));
			RedisClusterConfiguration cluster = new RedisClusterConfiguration().clusterNode(NAME, node.port());
			restartWithoutName(node, List.of(new LettuceConnectionFactory(cluster, this.lettuce.build()),
					new JedisConnectionFactory(cluster, this.jedis.build())));
		}

		private List<RedisConnectionFactory> factories(int port) {
			RedisStandaloneConfiguration server = new RedisStandaloneConfiguration(NAME, port);
			return List.of(new LettuceConnectionFactory(server, this.lettuce.build()),
					new JedisConnectionFactory(server, this.jedis.build()));
		}

		private void restartWithoutName(RedisServerProcess redis, List<RedisConnectionFactory> factories)
				throws IOException {
			List<LockEngine> instances = factories.stream().map(this.deployment::instance).toList();
			List<LockRequest> requests = List.of(Deployment.request("lettuce"), Deployment.request("jedis"));
			List<Lease> leases = List.of(Deployment.hold(instances.get(0), requests.get(0)),
					Deployment.hold(instances.get(1), requests.get(1)));
			Files.writeString(Path.of(System.getProperty("jdk.net.hosts.file")), "127.0.0.1 localhost\n");
			redis.kill();
			redis.restart();
			assertThat(Deployment.acquires(instances.get(1), requests.get(0))).isFalse();
			assertThat(Deployment.acquires(instances.get(0), requests.get(1))).isFalse();
			assertThat(leases).allMatch(Lease::release);
		}

	}

}
