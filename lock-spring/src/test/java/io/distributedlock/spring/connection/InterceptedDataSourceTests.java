package io.distributedlock.spring.connection;

import javax.sql.DataSource;

import org.junit.jupiter.api.Test;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An interceptor can select a tenant from its thread, so no other thread may call it.
 */
class InterceptedDataSourceTests {

	private final DataSource plain = new DriverManagerDataSource();

	@Test
	void aspectIsFoundBehindTheProxiesOfSpring() {
		DataSource advised = (DataSource) new ProxyFactory(this.plain).getProxy();
		assertThat(Connections.isIntercepted(advised)).isTrue();
		assertThat(Connections.isIntercepted(new TransactionAwareDataSourceProxy(advised))).isTrue();
	}

	@Test
	void proxiesOfSpringAreNoInterceptors() {
		assertThat(Connections.isIntercepted(this.plain)).isFalse();
		assertThat(Connections.isIntercepted(new TransactionAwareDataSourceProxy(this.plain))).isFalse();
		assertThat(Connections.isIntercepted(new LazyConnectionDataSourceProxy(this.plain))).isFalse();
	}

}
