package io.distributedlock.boot.autoconfigure;

import io.distributedlock.boot.autoconfigure.audit.StartupAuditConfiguration;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.transaction.InheritedTransactionManagers;
import io.distributedlock.boot.autoconfigure.transaction.RoutedViewCheck;
import io.distributedlock.boot.autoconfigure.transaction.TransactionGuardPostProcessor;
import io.distributedlock.spring.LockTransactionGuard;
import io.distributedlock.spring.transaction.OverflowingPools;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.HierarchicalBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.transaction.ConfigurableTransactionManager;

/**
 * Auto-configuration that lets no transaction commit when its lock was lost.
 */
@AutoConfiguration
@ConditionalOnClass(ConfigurableTransactionManager.class)
@EnableConfigurationProperties(DistributedLockProperties.class)
@Import(StartupAuditConfiguration.class)
public final class DistributedLockTransactionAutoConfiguration {

	@Bean
	@ConditionalOnMissingBean
	static LockTransactionGuard lockTransactionGuard(ObjectProvider<DistributedLockProperties> properties) {
		return new LockTransactionGuard(() -> properties.getObject().transaction().commitMargin());
	}

	@Bean
	static TransactionGuardPostProcessor transactionGuardPostProcessor(ObjectProvider<LockTransactionGuard> guard,
			ConfigurableListableBeanFactory beans) {
		return new TransactionGuardPostProcessor(guard, beans);
	}

	@Bean
	@Lazy(false)
	static InheritedTransactionManagers inheritedTransactionManagers(LockTransactionGuard guard,
			BeanFactory beanFactory) {
		return new InheritedTransactionManagers(guard, (HierarchicalBeanFactory) beanFactory);
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(
			name = { "com.zaxxer.hikari.HikariDataSource", "org.springframework.jdbc.datasource.DelegatingDataSource" })
	static class HikariConfiguration {

		@Bean
		@ConditionalOnMissingBean
		@Lazy(false)
		static OverflowingPools lockOverflowingPools() {
			return new OverflowingPools();
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(name = { "org.springframework.orm.jpa.AbstractEntityManagerFactoryBean",
			"org.springframework.jdbc.datasource.DelegatingDataSource" })
	static class JpaConfiguration {

		@Bean
		static RoutedViewCheck lockRoutedViewCheck(ConfigurableListableBeanFactory beans, Environment environment) {
			return new RoutedViewCheck(beans, environment);
		}

	}

}
