package io.distributedlock.spring.persistence;

import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import org.hibernate.engine.spi.LoadQueryInfluencers;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.sql.results.graph.DomainResultAssembler;
import org.hibernate.sql.results.jdbc.spi.JdbcValuesMapping;
import org.hibernate.sql.results.jdbc.spi.JdbcValuesMappingProducer;
import org.hibernate.sql.results.jdbc.spi.JdbcValuesMappingResolution;
import org.hibernate.sql.results.jdbc.spi.JdbcValuesMetadata;

import org.springframework.aop.support.AopUtils;

/**
 * Passes the results of a query to {@link OutdatedOwners}, because Hibernate has no event
 * for a result that its session already contains. An execution is observed only if the
 * session has such an owner.
 *
 * @param target the producer of the query
 */
record QueryResults(JdbcValuesMappingProducer target) implements JdbcValuesMappingProducer {

	/** Hibernate resolves the mapping before each execution. */
	@Override
	public JdbcValuesMapping resolve(JdbcValuesMetadata metadata, LoadQueryInfluencers influencers,
			SessionFactoryImplementor factory) {
		JdbcValuesMapping mapping = this.target.resolve(metadata, influencers, factory);
		return OutdatedOwners.resultCheck(influencers).map((check) -> observe(mapping, check)).orElse(mapping);
	}

	@Override
	public void addAffectedTableNames(Set<String> tables, SessionFactoryImplementor factory) {
		this.target.addAffectedTableNames(tables, factory);
	}

	private static JdbcValuesMapping observe(JdbcValuesMapping mapping, Consumer<Object> check) {
		return intercept(JdbcValuesMapping.class, mapping, "resolveAssemblers",
				(resolution) -> observe((JdbcValuesMappingResolution) resolution, check));
	}

	private static JdbcValuesMappingResolution observe(JdbcValuesMappingResolution resolution, Consumer<Object> check) {
		return intercept(JdbcValuesMappingResolution.class, resolution, "getDomainResultAssemblers",
				(assemblers) -> Stream.of((DomainResultAssembler<?>[]) assemblers)
					.map((assembler) -> observe(assembler, check))
					.toArray(DomainResultAssembler<?>[]::new));
	}

	private static DomainResultAssembler<?> observe(DomainResultAssembler<?> assembler, Consumer<Object> check) {
		return intercept(DomainResultAssembler.class, assembler, "assemble", (result) -> {
			check.accept(result);
			return result;
		});
	}

	// The methods of these interfaces differ between Hibernate's versions.
	private static <T> T intercept(Class<T> type, T target, String name, UnaryOperator<Object> after) {
		return type
			.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] { type }, (_, method, arguments) -> {
				Object result = AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
				return (result != null && method.getName().equals(name)) ? after.apply(result) : result;
			}));
	}

}
