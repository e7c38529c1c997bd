package io.distributedlock.store.etcd;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.auth.Permission;

import io.distributedlock.store.etcd.server.EtcdServer;

/**
 * An etcd that asks for users. Each change of roles ends all tokens that it has given out
 * before.
 */
final class GuardedEtcd implements AutoCloseable {

	private static final ByteSequence FIRST = bytes("/distributed-lock/");

	private static final ByteSequence END = bytes("/distributed-lock0");

	private final Path key;

	private final EtcdServer server;

	private final Client root;

	GuardedEtcd() {
		try {
			this.key = Files.writeString(Files.createTempFile("etcd", ".key"), "signs tokens");
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		this.server = EtcdServer.start("--auth-token", "jwt,sign-method=HS256,ttl=1h,priv-key=" + this.key,
				"--bcrypt-cost", "4");
		this.server.etcdctl("user", "add", "root:secret");
		this.server.etcdctl("user", "grant-role", "root", "root");
		this.server.etcdctl("user", "add", "shop:secret");
		this.server.etcdctl("role", "add", "shop");
		this.server.etcdctl("role", "grant-permission", "shop", "readwrite", "/distributed-lock/", "--prefix=true");
		this.server.etcdctl("user", "grant-role", "shop", "shop");
		this.server.etcdctl("auth", "enable");
		this.root = client("root", this.server.endpoint()).build();
	}

	private static ByteSequence bytes(String text) {
		return ByteSequence.from(text, StandardCharsets.UTF_8);
	}

	private static ClientBuilder client(String user, String endpoint) {
		return EtcdLockStore.clientBuilder()
			.endpoints(endpoint)
			.user(bytes(user))
			.password(bytes("secret"))
			.waitForReady(false);
	}

	/**
	 * Begins a client for a user who may lock.
	 */
	ClientBuilder client(String endpoint) {
		return client("shop", endpoint);
	}

	int port() {
		return this.server.port();
	}

	String endpoint() {
		return this.server.endpoint();
	}

	/**
	 * Grants what is granted already, which counts as a change.
	 */
	void changeRoles(int times) {
		CompletableFuture<?>[] changes = IntStream.range(0, times)
			.mapToObj((i) -> this.root.getAuthClient()
				.roleGrantPermission(bytes("shop"), FIRST, END, Permission.Type.READWRITE))
			.toArray(CompletableFuture[]::new);
		StoreFixture.get(CompletableFuture.allOf(changes));
	}

	@Override
	public void close() throws IOException {
		this.root.close();
		this.server.close();
		Files.delete(this.key);
	}

}
