package io.distributedlock.application.sharedpool;

/**
 * Runs the {@link ListenerPoolTests} on a pool that disables auto-commit.
 */
class ListenerPoolWithoutAutoCommitTests extends ListenerPoolTests {

	@Override
	boolean autoCommit() {
		return false;
	}

}
