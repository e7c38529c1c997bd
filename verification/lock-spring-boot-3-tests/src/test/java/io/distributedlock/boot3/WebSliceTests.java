package io.distributedlock.boot3;

import io.distributedlock.Lease;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.test.autoconfigure.AutoConfigureDistributedLock;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.autoconfigure.web.servlet.WebMvcTest;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.status;

/**
 * Tests that a web slice has the HTTP responses that the application has enabled.
 */
@WebMvcTest
@ContextConfiguration(classes = WebSliceTests.Rooms.class)
@AutoConfigureDistributedLock
@Tag("all")
class WebSliceTests {

	@Test
	void contentionIsAConflict(@Autowired MockMvc web, @Autowired LockTemplate locks) throws Exception {
		try (Lease lease = locks.acquire(LockRequest.of("room").withOwner(LockOwner.create("another guest")))) {
			web.perform(get("/book")).andExpect(status().isConflict());
			lease.assertHeld();
		}
		web.perform(get("/book")).andExpect(status().isOk());
	}

	@RestController
	static class Rooms {

		@GetMapping("/book")
		@DistributedLock(name = "room", waitTime = "0s")
		public String book() {
			return "booked";
		}

	}

}
