package io.distributedlock.store.redis.client;

import java.net.InetAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.DaemonThreads;
import io.distributedlock.spi.internal.StoreFailures;
import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.metrics.CommandLatencyRecorder;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.DefaultClientResources;
import io.lettuce.core.resource.DefaultEventLoopGroupProvider;
import io.lettuce.core.resource.Delay;
import io.lettuce.core.resource.EventLoopGroupProvider;
import io.lettuce.core.resource.NettyCustomizer;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.DirectFieldAccessor;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisNode;
import org.springframework.data.redis.connection.RedisPassword;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionProvider;

/**
 * A Lettuce client of our own, made from the settings of the application's connection
 * factory (rule R1): same servers, credentials and TLS, but other threads, and options
 * that never send a command twice.
 */
public final class LettuceClient implements AutoCloseable {

	private static final Duration FIRST_RECONNECT = Duration.ofMillis(20);

	/** A holder must reach a restarted server before its pause ends. */
	private static final Duration SLOWEST_RECONNECT = Duration.ofMillis(200);

	private static final Duration RETRY_SUBSCRIPTION = Duration.ofSeconds(1);

	private static final Duration TOPOLOGY_REFRESH = Duration.ofSeconds(10);

	private static final Duration ADAPTIVE_REFRESH = Duration.ofSeconds(1);

	private static final Duration REFRESH_PAUSE = Duration.ofMillis(200);

	private static final int CLUSTER_IO_THREADS = 2;

	private final RedisConfiguration servers;

	private final LettuceResolver resolver;

	private final Factory factory;

	private final EventLoopGroupProvider loops;

	private final ClientResources resources;

	private final AbstractRedisClient client;

	private final @Nullable Factory signalFactory;

	private final @Nullable RedisClient signalClient;

	private final String address;

	private final Duration connectTimeout;

	private final LettuceSilenceGuard.Customizer guards;

	private final AtomicBoolean refreshing = new AtomicBoolean();

	private final LettuceClusterConnections clusterConnections = new LettuceClusterConnections();

	/** One entry for each thread that is in {@link #whileOpen}. */
	private final Set<CompletableFuture<?>> starting = ConcurrentHashMap.newKeySet();

	private final Set<CompletableFuture<?>> attempts = ConcurrentHashMap.newKeySet();

	private volatile boolean closed;

	public LettuceClient(Destination destination, Duration timeout) {
		this(destination, timeout, true);
	}

	private LettuceClient(Destination destination, Duration timeout, boolean reconnect) {
		LettuceConnectionFactory application = (LettuceConnectionFactory) destination.application();
		RedisNode primary = destination.primary();
		RedisConfiguration servers = (primary != null)
				? Servers.primary(Objects.requireNonNull(application.getSentinelConfiguration()), primary)
				: servers(application);
		LettuceClientConfiguration theirs = application.getClientConfiguration();
		this.servers = servers;
		this.resolver = new LettuceResolver(theirs.getClientResources().orElse(null), destination.lastAddresses());
		// With one thread, a signal and the command that answers it need no switch of
		// threads between them.
		this.loops = new DefaultEventLoopGroupProvider(
				(servers instanceof RedisConfiguration.ClusterConfiguration) ? CLUSTER_IO_THREADS : 1);
		this.connectTimeout = connectTimeout(application, timeout);
		this.guards = new LettuceSilenceGuard.Customizer(this.resolver,
				LettuceSilenceGuard.patience(timeout, servers instanceof RedisConfiguration.ClusterConfiguration));
		this.resources = resources(theirs.getClientResources().orElse(null), this.loops, this.guards);
		this.address = ServerNames.address(servers(application));
		ClientOptions options = options(theirs, this.connectTimeout, reconnect,
				servers instanceof RedisConfiguration.ClusterConfiguration);
		// Lettuce applies its command timeout to the handshake. Commands have deadlines.
		LettuceClientConfiguration ours = own(theirs, servers(application), this.resources, this.connectTimeout,
				options);
		this.factory = new Factory(servers, destination.database(), ours);
		this.client = (reconnect || !(servers instanceof RedisConfiguration.ClusterConfiguration))
				? this.factory.createClient() : plainClient(this.resources, options);
		// What a primary publishes reaches its replicas, so any node will do.
		this.signalFactory = (servers instanceof RedisStaticMasterReplicaConfiguration nodes)
				? new Factory(firstNode(nodes), destination.database(), ours) : null;
		this.signalClient = (this.signalFactory != null) ? (RedisClient) this.signalFactory.createClient() : null;
	}

	/**
	 * The application's client settings, with our resources, options and timeout; and
	 * always the primary.
	 */
	private static LettuceClientConfiguration own(LettuceClientConfiguration theirs, RedisConfiguration configured,
			ClientResources resources, Duration timeout, ClientOptions options) {
		LettuceClientConfiguration.LettuceClientConfigurationBuilder builder = LettuceClientConfiguration.builder()
			.clientResources(resources)
			.clientOptions(options)
			.commandTimeout(timeout)
			.shutdownTimeout(theirs.getShutdownTimeout())
			.shutdownQuietPeriod(theirs.getShutdownQuietPeriod());
		theirs.getClientName().ifPresent(builder::clientName);
		theirs.getRedisCredentialsProviderFactory()
			.ifPresent(
					(factory) -> builder.redisCredentialsProviderFactory(new LettuceCredentials(factory, configured)));
		if (theirs.isUseSsl()) {
			LettuceClientConfiguration.LettuceSslClientConfigurationBuilder ssl = builder.useSsl();
			ssl.verifyPeer(theirs.getVerifyMode());
			if (theirs.isStartTls()) {
				ssl.startTls();
			}
		}
		return builder.build();
	}

	/**
	 * Makes a client whose connections end when they are lost, instead of going on with
	 * another server.
	 */
	public static LettuceClient withoutReconnect(Destination destination, Duration timeout) {
		return new LettuceClient(destination, timeout, false);
	}

	private static RedisClient plainClient(ClientResources resources, ClientOptions options) {
		RedisClient client = RedisClient.create(resources);
		client.setOptions(options);
		return client;
	}

	/**
	 * Creates a started factory for a dedicated server. The caller must destroy it.
	 */
	public static RedisConnectionFactory createFactory(RedisStandaloneConfiguration server, boolean tls,
			Duration timeout, ClientOptions options) {
		LettuceClientConfiguration.LettuceClientConfigurationBuilder client = LettuceClientConfiguration.builder()
			.commandTimeout(timeout)
			.clientOptions(options);
		if (tls) {
			client.useSsl();
		}
		LettuceConnectionFactory factory = new LettuceConnectionFactory(server, client.build());
		factory.afterPropertiesSet();
		return factory;
	}

	/**
	 * Returns the connect timeout of the application, but at least the command timeout.
	 */
	public static Duration connectTimeout(LettuceConnectionFactory application, Duration commandTimeout) {
		Duration configured = application.getClientConfiguration()
			.getClientOptions()
			.orElseGet(ClientOptions::create)
			.getSocketOptions()
			.getConnectTimeout();
		return (configured.compareTo(commandTimeout) > 0) ? configured : commandTimeout;
	}

	Duration connectTimeout() {
		return this.connectTimeout;
	}

	public static RedisConfiguration servers(LettuceConnectionFactory application) {
		if (application.getClusterConfiguration() != null) {
			return application.getClusterConfiguration();
		}
		if (application.getSentinelConfiguration() != null) {
			return application.getSentinelConfiguration();
		}
		if (application.getSocketConfiguration() != null) {
			return application.getSocketConfiguration();
		}
		// getStandaloneConfiguration() returns localhost:6379 for a factory that was
		// created with a plain RedisConfiguration, and there is no other getter.
		Object configuration = new DirectFieldAccessor(application).getPropertyValue("configuration");
		if (configuration instanceof RedisStaticMasterReplicaConfiguration nodes) {
			return nodes;
		}
		if (configuration instanceof RedisStandaloneConfiguration server
				&& server.getHostName().equals(application.getHostName())
				&& server.getPort() == application.getPort()) {
			return server;
		}
		// The factory connects to what these getters return, also in a subclass.
		RedisStandaloneConfiguration server = new RedisStandaloneConfiguration(application.getHostName(),
				application.getPort());
		server.setUsername((configuration instanceof RedisConfiguration.WithAuthentication login) ? login.getUsername()
				: application.getStandaloneConfiguration().getUsername());
		server.setPassword(RedisPassword.of(application.getPassword()));
		return server;
	}

	private static RedisStandaloneConfiguration firstNode(RedisStaticMasterReplicaConfiguration nodes) {
		RedisStandaloneConfiguration first = nodes.getNodes().get(0);
		RedisStandaloneConfiguration node = new RedisStandaloneConfiguration(first.getHostName(), first.getPort());
		node.setUsername(nodes.getUsername());
		node.setPassword(nodes.getPassword());
		return node;
	}

	/**
	 * Own threads, so that application code that blocks Lettuce's cannot stop renewals; a
	 * reconnect that does not back off for half a minute; and no trust in a connection
	 * that is silent.
	 */
	private static ClientResources resources(@Nullable ClientResources theirs, EventLoopGroupProvider loops,
			NettyCustomizer customizer) {
		DefaultClientResources.Builder builder = DefaultClientResources.builder()
			.eventLoopGroupProvider(loops)
			.computationThreadPoolSize(2)
			// Nothing reads the latencies, which Lettuce records if Micrometer is
			// present.
			.commandLatencyRecorder(CommandLatencyRecorder.disabled())
			.reconnectDelay(Delay.exponential(FIRST_RECONNECT, SLOWEST_RECONNECT, 2, TimeUnit.MILLISECONDS))
			.nettyCustomizer(customizer);
		if (theirs != null) {
			// Not their tracing: each renewal would become a trace of its own.
			builder.socketAddressResolver(theirs.socketAddressResolver())
				.addressResolverGroup(theirs.addressResolverGroup());
		}
		return builder.build();
	}

	private static ClientOptions options(LettuceClientConfiguration theirs, Duration timeout, boolean reconnect,
			boolean cluster) {
		ClientOptions base = theirs.getClientOptions().orElseGet(ClientOptions::create);
		SocketOptions socket = socket(base.getSocketOptions(), timeout);
		if (!cluster) {
			return own(base.mutate().socketOptions(socket), reconnect).build();
		}
		ClusterClientOptions.Builder builder = (base instanceof ClusterClientOptions known) ? known.mutate()
				: ClusterClientOptions.builder(base);
		own(builder.socketOptions(socket), reconnect);
		return builder.topologyRefreshOptions(refresh(builder.build().getTopologyRefreshOptions())).build();
	}

	/**
	 * A Cluster that changes has to be noticed also if the application does not look.
	 * From whom to learn of it, the application knows.
	 * @param theirs what the application has set, null if nothing
	 */
	static ClusterTopologyRefreshOptions refresh(@Nullable ClusterTopologyRefreshOptions theirs) {
		if (theirs != null && theirs.isPeriodicRefreshEnabled()) {
			return theirs;
		}
		ClusterTopologyRefreshOptions.Builder ours = ClusterTopologyRefreshOptions.builder()
			.adaptiveRefreshTriggersTimeout(ADAPTIVE_REFRESH)
			.enablePeriodicRefresh(TOPOLOGY_REFRESH);
		if (theirs != null) {
			ours.dynamicRefreshSources(theirs.useDynamicRefreshSources())
				.closeStaleConnections(theirs.isCloseStaleConnections());
		}
		return ours.build();
	}

	/**
	 * The application's options with our timeout. Idle connections are always probed, and
	 * as Lettuce does it by default: {@code keepAlive(true)} would leave that to the
	 * kernel, which begins after two hours. A copy of Lettuce's forgets the limit for
	 * data that is not acknowledged.
	 */
	static SocketOptions socket(SocketOptions theirs, Duration timeout) {
		SocketOptions.Builder ours = theirs.isKeepAlive() ? theirs.mutate()
				: SocketOptions.builder().tcpNoDelay(theirs.isTcpNoDelay());
		return ours.connectTimeout(timeout).tcpUserTimeout(theirs.getTcpUserTimeout()).build();
	}

	private static <B extends ClientOptions.Builder> B own(B builder, boolean reconnect) {
		builder.autoReconnect(reconnect)
			.disconnectedBehavior(ClientOptions.DisconnectedBehavior.REJECT_COMMANDS)
			.suspendReconnectOnProtocolFailure(false)
			.requestQueueSize(Integer.MAX_VALUE)
			.timeoutOptions(TimeoutOptions.builder().timeoutCommands(false).build());
		try {
			// The index costs each command, and helps only if very many are pending.
			builder.useHashIndexQueue(false);
			// The application's filter would drop commands without completing them.
			builder.replayFilter((command) -> false);
		}
		catch (NoSuchMethodError ex) {
			// Lettuce 6.5 and earlier have neither option.
		}
		return builder;
	}

	public boolean isCluster() {
		return this.client instanceof RedisClusterClient;
	}

	public String address() {
		return this.address;
	}

	public CompletionStage<StatefulConnection<byte[], byte[]>> connect() {
		if (this.client instanceof RedisClusterClient cluster) {
			return CompletableFuture.supplyAsync(cluster::getPartitions, LettuceClient::onOwnThread)
				.thenCompose((partitions) -> cluster.connectAsync(ByteArrayCodec.INSTANCE))
				.thenApply(this.clusterConnections::add);
		}
		return whileOpen(() -> this.factory.connect(this.client));
	}

	/**
	 * Starts a connection attempt unless the client is closed. If the event loops end
	 * while an attempt starts, Netty logs an error and the attempt never completes. A
	 * thread registers before it reads {@code closed}, and {@link #close} sets that flag
	 * before it reads the registrations, so either nothing starts or the shutdown waits.
	 */
	<T> CompletableFuture<T> whileOpen(Supplier<CompletionStage<T>> connect) {
		CompletableFuture<Boolean> started = new CompletableFuture<>();
		this.starting.add(started);
		try {
			if (this.closed) {
				return CompletableFuture.failedFuture(closedError());
			}
			CompletableFuture<T> attempt = connect.get().toCompletableFuture().copy();
			this.attempts.add(attempt);
			attempt.whenComplete((opened, error) -> this.attempts.remove(attempt));
			return attempt;
		}
		finally {
			this.starting.remove(started);
			started.complete(true);
		}
	}

	/**
	 * Connects like {@link #whileOpen}, and waits until the connection accepts commands.
	 * With a credentials provider, Lettuce can complete the handshake on another thread,
	 * while the activation is still queued on the event loop. A client without a Cluster
	 * has one event loop, so a later task runs after that activation.
	 */
	<T> CompletableFuture<T> whenActive(Supplier<CompletionStage<T>> connect) {
		return whileOpen(() -> connect.get().thenApplyAsync((opened) -> opened, this.resolver::runOnEventLoop));
	}

	private static StoreException closedError() {
		return StoreFailures.notExecutedRetryable("The Redis client was closed before the connection was open.", null);
	}

	/**
	 * Learning the topology blocks, and the common pool may have no thread to spare.
	 */
	private static void onOwnThread(Runnable task) {
		DaemonThreads.create(task, "distributed-lock-redis-topology").start();
	}

	/**
	 * Connects to one node of a Cluster.
	 */
	public CompletionStage<StatefulConnection<byte[], byte[]>> connectTo(RedisURI node) {
		return nonCluster().connectAsync(ByteArrayCodec.INSTANCE, node).thenApply((connection) -> connection);
	}

	RedisClient nonCluster() {
		return (RedisClient) this.client;
	}

	Set<InetAddress> resolve() {
		return (this.servers instanceof RedisStandaloneConfiguration server)
				? this.resolver.resolve(this.resources, server) : Set.of();
	}

	/**
	 * Finds the primary of a Cluster that has a slot.
	 * @return how to reach it, null if none is known
	 */
	public @Nullable RedisURI primaryOf(int slot) {
		RedisClusterNode node = ((RedisClusterClient) this.client).getPartitions().getMasterBySlot(slot);
		return (node != null) ? node.getUri() : null;
	}

	/**
	 * Makes a Cluster's topology known anew, in the background.
	 */
	public void refreshTopology() {
		if (this.client instanceof RedisClusterClient cluster && !this.closed
				&& this.refreshing.compareAndSet(false, true)) {
			cluster.refreshPartitionsAsync()
				.whenComplete((done, error) -> later(() -> this.refreshing.set(false), REFRESH_PAUSE.toNanos()));
		}
	}

	CompletionStage<StatefulRedisPubSubConnection<byte[], byte[]>> connectPubSub() {
		if (this.client instanceof RedisClusterClient cluster) {
			return cluster.connectPubSubAsync(ByteArrayCodec.INSTANCE).thenApply(this.clusterConnections::add);
		}
		if (this.signalFactory != null && this.signalClient != null) {
			return this.signalFactory.connectPubSub(this.signalClient);
		}
		return whileOpen(() -> this.factory.connectPubSub(this.client));
	}

	/**
	 * Runs something after a while, on a thread that may be kept for a moment.
	 */
	void later(Runnable action) {
		later(action, RETRY_SUBSCRIPTION.toNanos());
	}

	/**
	 * Runs something after so many nanoseconds.
	 */
	public Future<?> later(Runnable action, long delay) {
		return this.resources.eventExecutorGroup().schedule(action, delay, TimeUnit.NANOSECONDS);
	}

	/**
	 * Closes the connections and the event loops. Waits for both, since a checkpoint of
	 * the JVM may follow.
	 */
	@Override
	public void close() {
		CompletableFuture<Boolean> ended = new CompletableFuture<>();
		this.closed = true;
		CompletableFuture.allOf(this.starting.toArray(CompletableFuture<?>[]::new))
			.thenCompose((done) -> this.clusterConnections.close())
			.thenRun(this.resolver::close)
			.thenCompose((done) -> this.guards.cancelSetups())
			.thenCompose((done) -> this.client.shutdownAsync(0, 1, TimeUnit.SECONDS))
			.thenCompose((done) -> (this.signalClient != null) ? this.signalClient.shutdownAsync(0, 1, TimeUnit.SECONDS)
					: CompletableFuture.completedFuture(null))
			.whenComplete((done, error) -> {
				this.attempts.forEach((attempt) -> attempt.completeExceptionally(closedError()));
				this.resources.shutdown(0, 1, TimeUnit.SECONDS);
				// Resources leave alone what was given to them.
				this.loops.shutdown(0, 1, TimeUnit.SECONDS).addListener((result) -> ended.complete(true));
			});
		ended.completeOnTimeout(false, 1, TimeUnit.SECONDS).join();
	}

	/**
	 * Opens the parts of the factory that make clients and connections; as a factory it
	 * is never started.
	 */
	private static final class Factory extends LettuceConnectionFactory {

		private final int database;

		Factory(RedisConfiguration servers, int database, LettuceClientConfiguration configuration) {
			super(servers, configuration);
			this.database = database;
		}

		// A copy of the servers would also keep a rotated password.
		@Override
		public int getDatabase() {
			return this.database;
		}

		@Override
		protected AbstractRedisClient createClient() {
			return super.createClient();
		}

		@SuppressWarnings("unchecked")
		CompletionStage<StatefulConnection<byte[], byte[]>> connect(AbstractRedisClient client) {
			return provider(client).getConnectionAsync(StatefulConnection.class)
				.thenApply((connection) -> (StatefulConnection<byte[], byte[]>) connection);
		}

		@SuppressWarnings("unchecked")
		CompletionStage<StatefulRedisPubSubConnection<byte[], byte[]>> connectPubSub(AbstractRedisClient client) {
			return provider(client).getConnectionAsync(StatefulRedisPubSubConnection.class)
				.thenApply((connection) -> (StatefulRedisPubSubConnection<byte[], byte[]>) connection);
		}

		private LettuceConnectionProvider provider(AbstractRedisClient client) {
			return doCreateConnectionProvider(client, ByteArrayCodec.INSTANCE);
		}

	}

}
