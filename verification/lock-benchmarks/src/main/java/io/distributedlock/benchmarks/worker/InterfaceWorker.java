package io.distributedlock.benchmarks.worker;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

import io.distributedlock.benchmarks.client.InterfaceClients;
import io.distributedlock.benchmarks.plan.Library;

/**
 * A {@link Worker} whose requests begin with the name of an interface.
 */
public final class InterfaceWorker {

	private InterfaceWorker() {
	}

	/**
	 * Runs a worker.
	 * @param args the same as for {@link Worker}
	 */
	public static void main(String[] args) {
		Worker.serve(() -> {
			SharedMemory memory = new SharedMemory(Path.of(args[5]));
			Map<String, Worker> workers = new HashMap<>();
			InterfaceClients.start(Library.valueOf(args[1]), Integer.parseInt(args[3]), args[4])
				.forEach((name, client) -> workers.put(name, new Worker(client, memory, workers.size())));
			return (line) -> {
				String[] parts = line.split(" ", 2);
				return Objects.requireNonNull(workers.get(parts[0])).run(Turn.parse(parts[1])).toLine();
			};
		});
	}

}
