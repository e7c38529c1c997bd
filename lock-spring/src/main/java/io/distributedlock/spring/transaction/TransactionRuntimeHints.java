package io.distributedlock.spring.transaction;

import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.datasource.KnownDataSource;
import org.jspecify.annotations.Nullable;

import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.TypeReference;

/**
 * Registers the members that the checks of transactions access by reflection.
 */
final class TransactionRuntimeHints implements RuntimeHintsRegistrar {

	@Override
	public void registerHints(RuntimeHints hints, @Nullable ClassLoader loader) {
		for (PrivateField field : PrivateField.ALL) {
			hints.reflection().registerTypeIfPresent(loader, field.type(), (type) -> type.withField(field.name()));
		}
		Stream
			.concat(KnownDataSource.pools().stream().map(KnownDataSource.Pool::type),
					Stream.of("com.zaxxer.hikari.pool.HikariPool"))
			.forEach((type) -> hints.reflection()
				.registerTypeIfPresent(loader, type, MemberCategory.INVOKE_PUBLIC_METHODS));
		for (String type : List.of("sql.results.jdbc.spi.JdbcValuesMapping",
				"sql.results.jdbc.spi.JdbcValuesMappingResolution", "sql.results.graph.DomainResultAssembler",
				"query.results.ResultSetMapping")) {
			String name = "org.hibernate." + type;
			hints.reflection().registerTypeIfPresent(loader, name, MemberCategory.INVOKE_PUBLIC_METHODS);
			hints.proxies().registerJdkProxy(TypeReference.of(name));
		}
		for (String type : List.of(MongoSnapshot.FACTORY, MongoSnapshot.SESSION, "com.mongodb.session.ClientSession")) {
			hints.reflection().registerTypeIfPresent(loader, type, MemberCategory.INVOKE_PUBLIC_METHODS);
		}
	}

}
