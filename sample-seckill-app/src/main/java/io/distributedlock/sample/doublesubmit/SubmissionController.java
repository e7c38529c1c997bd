package io.distributedlock.sample.doublesubmit;

import io.distributedlock.sample.shop.Checks;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/**
 * The order form over HTTP. Status and body of a repeated request are those of the first.
 */
@RestController
class SubmissionController {

	private final SubmissionService submissions;

	SubmissionController(SubmissionService submissions) {
		this.submissions = submissions;
	}

	@PostMapping("/api/submissions")
	@ResponseStatus(HttpStatus.CREATED)
	SubmissionService.Receipt submit(@RequestBody Form form) {
		return this.submissions.submit(Checks.id("userId", form.userId()), Checks.id("requestId", form.requestId()),
				Checks.id("article", form.article()));
	}

	record Form(@Nullable String userId, @Nullable String requestId, @Nullable String article) {
	}

}
