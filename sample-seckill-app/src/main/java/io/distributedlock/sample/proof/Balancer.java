package io.distributedlock.sample.proof;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.io.entity.EntityUtils;
import org.apache.hc.core5.http.io.entity.StringEntity;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import tools.jackson.databind.json.JsonMapper;

/**
 * A load balancer with a patient client before it. Requests go to the instances in turn,
 * to the next one if there is no answer, and once more after {@code Retry-After}. Safe
 * for use by many threads.
 */
final class Balancer implements AutoCloseable {

	private static final Duration PATIENCE = Duration.ofMinutes(1);

	private static final Duration PAUSE = Duration.ofMillis(100);

	private final List<Integer> ports;

	private final String root;

	private final CloseableHttpClient http;

	private final Map<String, Integer> retries = new ConcurrentHashMap<>();

	/** Instances that have failed to answer, and get no further requests. */
	private final Set<Integer> silent = ConcurrentHashMap.newKeySet();

	private final Set<Integer> heard = ConcurrentHashMap.newKeySet();

	Balancer(List<Integer> ports, String root, int connections) {
		this.ports = ports;
		this.root = root;
		ConnectionConfig limits = ConnectionConfig.custom()
			.setConnectTimeout(5, TimeUnit.SECONDS)
			.setSocketTimeout(30, TimeUnit.SECONDS)
			.setValidateAfterInactivity(2, TimeUnit.SECONDS)
			.build();
		this.http = HttpClients.createMinimal(PoolingHttpClientConnectionManagerBuilder.create()
			.setDefaultConnectionConfig(limits)
			.setMaxConnPerRoute(connections)
			.setMaxConnTotal(connections * ports.size())
			.build());
	}

	int instances() {
		return this.ports.size();
	}

	/** Returns how many instances have answered at all. */
	int instancesHeard() {
		return this.heard.size();
	}

	/** Returns how often requests were sent again, by reason. */
	Map<String, Integer> retries() {
		return new TreeMap<>(this.retries);
	}

	Answer send(int turn, String method, String path) throws InterruptedException {
		return send(turn, method, path, Map.of());
	}

	Answer send(int turn, String method, String path, Map<String, ?> body) throws InterruptedException {
		long deadline = System.nanoTime() + PATIENCE.toNanos();
		String reason;
		do {
			int port = port(turn);
			Duration pause = PAUSE;
			try {
				Answer answer = exchange(port, method, path, body);
				if (!answer.isTransient()) {
					return answer;
				}
				reason = answer.json().path("type").asString("unavailable").replace("urn:seckill:", "");
				pause = pause.plus(answer.retryAfter());
			}
			catch (IOException ex) {
				this.silent.add(port);
				reason = "no-answer";
			}
			this.retries.merge(reason, 1, Integer::sum);
			Thread.sleep(pause.toMillis());
		}
		while (System.nanoTime() - deadline < 0);
		throw new ProofException(method + " " + path + " did not succeed within " + PATIENCE.toSeconds() + " s ("
				+ reason + "). See /actuator/health.");
	}

	/** Asks each instance once, and returns the answers that come, by port. */
	Map<Integer, Answer> askEach(String path) {
		Map<Integer, Answer> answers = new HashMap<>();
		for (int port : this.ports) {
			try {
				answers.put(port, exchange(port, "GET", path, Map.of()));
			}
			catch (IOException ex) {
				this.silent.add(port);
			}
		}
		return answers;
	}

	private int port(int turn) {
		for (int i = 0; i < instances(); i++) {
			int port = this.ports.get((turn + i) % instances());
			if (!this.silent.contains(port)) {
				return port;
			}
		}
		return this.ports.get(0);
	}

	private Answer exchange(int port, String method, String path, Map<String, ?> body) throws IOException {
		HttpHost instance = new HttpHost("127.0.0.1", port);
		BasicClassicHttpRequest request = new BasicClassicHttpRequest(method, instance, this.root + path);
		if (!body.isEmpty()) {
			request.setEntity(
					new StringEntity(JsonMapper.shared().writeValueAsString(body), ContentType.APPLICATION_JSON));
		}
		return this.http.execute(instance, request, (response) -> {
			this.heard.add(port);
			Header retryAfter = response.getFirstHeader("Retry-After");
			return new Answer(response.getCode(),
					(response.getEntity() != null) ? EntityUtils.toString(response.getEntity()) : "",
					Duration.ofSeconds((retryAfter != null) ? Long.parseLong(retryAfter.getValue()) : 0));
		});
	}

	@Override
	public void close() throws IOException {
		this.http.close();
	}

}
