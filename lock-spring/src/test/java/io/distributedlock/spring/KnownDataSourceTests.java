package io.distributedlock.spring;

import javax.sql.DataSource;

import com.baomidou.dynamic.datasource.DynamicRoutingDataSource;
import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.datasource.KnownDataSource;
import io.distributedlock.spring.connection.Connections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.IsolationLevelDataSourceRouter;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the table of pools, wrappers and routers with the real classes.
 */
class KnownDataSourceTests {

	@Test
	void subclassIsKnownOnlyIfItExtendsARouter() {
		assertThat(KnownDataSource.of(IsolationLevelDataSourceRouter.class)).isEqualTo(KnownDataSource.ROUTER);
		assertThat(KnownDataSource.of(DynamicRoutingDataSource.class)).isEqualTo(KnownDataSource.ROUTER);
		assertThat(KnownDataSource.of(HikariDataSource.class)).isEqualTo(KnownDataSource.HIKARI);
		assertThat(KnownDataSource.of(RoutingNothing.class)).isEqualTo(KnownDataSource.UNKNOWN);
	}

	@ParameterizedTest
	@ValueSource(classes = { HikariDataSource.class, LazyConnectionDataSourceProxy.class,
			TransactionAwareDataSourceProxy.class })
	void generatedSubclassIsNotAnExactClass(Class<?> type) {
		ProxyFactory advised = new ProxyFactory();
		advised.setTargetClass(type);
		advised.setProxyTargetClass(true);
		assertThat(KnownDataSource.ofExactClass(type)).isEqualTo(KnownDataSource.of(type))
			.isNotEqualTo(KnownDataSource.UNKNOWN);
		assertThat(KnownDataSource.ofExactClass(advised.getProxy().getClass())).isEqualTo(KnownDataSource.UNKNOWN);
	}

	@Test
	void poolIsFoundOnlyBehindTransparentWrappers() {
		try (HikariDataSource pool = new HikariDataSource()) {
			DataSource lazy = new TransactionAwareDataSourceProxy(new LazyConnectionDataSourceProxy(pool));
			assertThat(Connections.isSingle(lazy, true)).isTrue();
			assertThat(Connections.isSingle(lazy, false)).isFalse();
			assertThat(Connections.isSingle(new DelegatingDataSource(pool), true)).isFalse();
		}
	}

	static class RoutingNothing extends HikariDataSource {

	}

}
