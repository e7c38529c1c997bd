package io.distributedlock.spring.persistence;

import io.distributedlock.LockKey;
import org.mybatis.spring.SqlSessionHolder;

/**
 * The local cache of a MyBatis session, which lives as long as the transaction. Only
 * results are in it, no changes.
 */
final class MyBatisReads implements RememberedReads {

	@Override
	public void forget(Object resource, LockKey key) {
		if (resource instanceof SqlSessionHolder holder) {
			holder.getSqlSession().clearCache();
		}
	}

}
