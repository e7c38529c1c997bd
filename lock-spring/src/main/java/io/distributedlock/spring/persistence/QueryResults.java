package io.distributedlock.spring.persistence;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.hibernate.engine.spi.LoadQueryInfluencers;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.query.results.ResultSetMapping;
import org.hibernate.sql.results.graph.DomainResultAssembler;
import org.hibernate.sql.results.jdbc.spi.JdbcValuesMapping;
import org.hibernate.sql.results.jdbc.spi.JdbcValuesMappingProducer;
import org.hibernate.sql.results.jdbc.spi.JdbcValuesMappingResolution;
import org.hibernate.sql.results.jdbc.spi.JdbcValuesMetadata;
import org.hibernate.sql.results.jdbc.spi.RowProcessingState;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.support.AopUtils;

/**
 * Passes the results of a query to {@link OutdatedOwners}, because Hibernate has no event
 * for a result that its session already contains. An execution is observed only if the
 * session has such an owner.
 *
 * @param target the producer of the query
 */
record QueryResults(JdbcValuesMappingProducer target) implements JdbcValuesMappingProducer {

	static ResultSetMapping ofNativeQuery(ResultSetMapping target) {
		return proxy(ResultSetMapping.class, new NativeMapping(target));
	}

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
				(resolution, _) -> observe((JdbcValuesMappingResolution) resolution, check));
	}

	private static JdbcValuesMappingResolution observe(JdbcValuesMappingResolution resolution, Consumer<Object> check) {
		return intercept(JdbcValuesMappingResolution.class, resolution, "getDomainResultAssemblers",
				(assemblers, _) -> Stream.of((DomainResultAssembler<?>[]) assemblers)
					.map((assembler) -> observe(assembler, check))
					.toArray(DomainResultAssembler<?>[]::new));
	}

	private static DomainResultAssembler<?> observe(DomainResultAssembler<?> assembler, Consumer<Object> check) {
		return intercept(DomainResultAssembler.class, assembler, "assemble", (result, arguments) -> {
			check.accept(result);
			// This finds the entities among the arguments of a constructor expression.
			assembler.forEachResultAssembler((initializer, row) -> check.accept(initializer.getData(row).getInstance()),
					(RowProcessingState) arguments[0]);
			return result;
		});
	}

	private static <T> T intercept(Class<T> type, T target, String name, BiFunction<Object, Object[], Object> after) {
		return proxy(type, (_, method, arguments) -> {
			Object result = AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
			return (result != null && method.getName().equals(name)) ? after.apply(result, arguments) : result;
		});
	}

	// The methods of these interfaces differ between Hibernate's versions.
	private static <T> T proxy(Class<T> type, InvocationHandler handler) {
		return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] { type }, handler));
	}

	/**
	 * The mapping of a native query is its producer, and a part of its plan's cache key.
	 */
	private record NativeMapping(ResultSetMapping target) implements InvocationHandler {

		@Override
		public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
			return switch (method.getName()) {
				case "resolve" -> new QueryResults(this.target).resolve((JdbcValuesMetadata) arguments[0],
						(LoadQueryInfluencers) arguments[1], (SessionFactoryImplementor) arguments[2]);
				// Hibernate 6 declares this method only in the supertype.
				case "cacheKeyInstance" ->
					ofNativeQuery((ResultSetMapping) ((JdbcValuesMappingProducer) this.target).cacheKeyInstance());
				case "equals" -> arguments[0] instanceof Proxy other && equals(Proxy.getInvocationHandler(other));
				default -> AopUtils.invokeJoinpointUsingReflection(this.target, method, arguments);
			};
		}

	}

}
