package io.distributedlock.engine.acquire;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockOutcome;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.engine.VirtualTimeFixture;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs the manual's example for {@code tryAcquireEach}.
 */
class BatchExampleTests extends VirtualTimeFixture {

	private final List<Job> processed = new ArrayList<>();

	@Test
	void workerWithAnOutdatedListRepeatsNoJob() {
		List<Job> jobs = IntStream.range(0, 500).mapToObj(Job::new).toList();
		LockTemplate other = otherJvm("jvm-2");
		Lease claimed = other.acquire(LockRequest.of("job", 7));
		work(this.engine, jobs);
		assertThat(this.processed).hasSize(499).doesNotContain(new Job(7));
		claimed.close();
		work(other, jobs);
		assertThat(this.processed).containsExactlyInAnyOrderElementsOf(jobs);
	}

	@Test
	void manualShowsTheSameCode() throws IOException {
		String page = Files.readString(Path.of("../docs/reference/locks.md"));
		int start = page.indexOf("List<LockOutcome>");
		assertThat(Path.of("src/test/java", getClass().getName().replace('.', '/') + ".java")).content()
			.containsIgnoringWhitespaces(page.substring(start, page.indexOf("```", start)));
	}

	private void work(LockTemplate locks, List<Job> jobs) {
		List<LockOutcome> outcomes = locks
			.tryAcquireEach(jobs.stream().map((job) -> LockRequest.of("job", job.id())).toList());
		List<Lease> leases = outcomes.stream().flatMap((outcome) -> outcome.lease().stream()).toList();
		try {
			for (int i = 0; i < jobs.size(); i++) {
				if (outcomes.get(i).lease().isPresent() && isPending(jobs.get(i).id())) {
					processAndCommit(jobs.get(i));
				}
			}
		}
		finally {
			locks.releaseAll(leases);
		}
	}

	private boolean isPending(int id) {
		return !this.processed.contains(new Job(id));
	}

	private void processAndCommit(Job job) {
		this.processed.add(job);
	}

	private record Job(int id) {
	}

}
