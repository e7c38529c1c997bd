package io.distributedlock.spring.persistence;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.hibernate.engine.spi.LoadQueryInfluencers;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.metamodel.mapping.CollectionPart;
import org.hibernate.metamodel.mapping.EntityValuedModelPart;
import org.hibernate.metamodel.mapping.PluralAttributeMapping;
import org.hibernate.metamodel.mapping.SelectableConsumer;
import org.hibernate.metamodel.mapping.internal.ToOneAttributeMapping;
import org.hibernate.query.results.ResultSetMapping;
import org.hibernate.service.spi.SessionFactoryServiceInitiator;
import org.hibernate.service.spi.SessionFactoryServiceInitiatorContext;
import org.hibernate.sql.ast.SqlAstJoinType;
import org.hibernate.sql.ast.spi.AbstractSqlAstWalker;
import org.hibernate.sql.ast.tree.SqlAstNode;
import org.hibernate.sql.ast.tree.expression.ColumnReference;
import org.hibernate.sql.ast.tree.from.TableGroup;
import org.hibernate.sql.ast.tree.from.TableGroupJoin;
import org.hibernate.sql.ast.tree.from.TableReference;
import org.hibernate.sql.ast.tree.from.TableReferenceJoin;
import org.hibernate.sql.ast.tree.from.VirtualTableGroup;
import org.hibernate.sql.ast.tree.select.QuerySpec;
import org.hibernate.sql.ast.tree.select.SelectStatement;
import org.hibernate.sql.results.graph.DomainResult;
import org.hibernate.sql.results.graph.entity.EntityResult;
import org.hibernate.sql.results.graph.instantiation.DynamicInstantiationResult;
import org.hibernate.sql.results.jdbc.spi.JdbcValuesMapping;
import org.hibernate.sql.results.jdbc.spi.JdbcValuesMappingProducer;
import org.hibernate.sql.results.jdbc.spi.JdbcValuesMappingProducerProvider;
import org.hibernate.sql.results.jdbc.spi.JdbcValuesMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Finds the queries that may fetch only a part of a collection, and reports their
 * executions to {@link PartialCollections}. Hibernate calls this service when it
 * translates a query. It also adds {@link QueryResults} to the queries that can return
 * entities.
 *
 * @param target the provider that the factory would otherwise use
 */
record RestrictedFetches(JdbcValuesMappingProducerProvider target) implements JdbcValuesMappingProducerProvider {

	@Override
	public ResultSetMapping buildResultSetMapping(String name, boolean dynamic, SessionFactoryImplementor factory) {
		return QueryResults.ofNativeQuery(this.target.buildResultSetMapping(name, dynamic, factory));
	}

	@Override
	public JdbcValuesMappingProducer buildMappingProducer(SelectStatement select, SessionFactoryImplementor factory) {
		JdbcValuesMappingProducer plain = this.target.buildMappingProducer(select, factory);
		JdbcValuesMappingProducer producer = select.getDomainResultDescriptors()
			.stream()
			.anyMatch(RestrictedFetches::mayContainEntity) ? new QueryResults(plain) : plain;
		try {
			List<QuerySpec> queries = new ArrayList<>();
			select.getQueryPart().visitQuerySpecs(queries::add);
			return queries.stream().anyMatch(RestrictedFetches::isRestricted) ? new Reporting(producer) : producer;
		}
		catch (RuntimeException | LinkageError ex) {
			// The query must still run. At worst, a conflict replaces a reload.
			return new Reporting(producer);
		}
	}

	private static boolean mayContainEntity(DomainResult<?> result) {
		return result instanceof EntityResult || result instanceof DynamicInstantiationResult;
	}

	private static boolean isRestricted(QuerySpec query) {
		List<TableGroupJoin> joins = query.getFromClause().getRoots().stream().flatMap((root) -> joins(root)).toList();
		return joins.stream()
			.anyMatch((join) -> join.getJoinedGroup().getModelPart() instanceof PluralAttributeMapping role
					&& isRestricted(query, join, role, joins));
	}

	private static boolean isRestricted(QuerySpec query, TableGroupJoin fetch, PluralAttributeMapping role,
			List<TableGroupJoin> joins) {
		Set<String> tables = Stream.concat(Stream.of(fetch), joins(fetch.getJoinedGroup()))
			.flatMap((join) -> tables(join.getJoinedGroup()))
			.map(TableReference::getIdentificationVariable)
			.collect(Collectors.toSet());
		if (columns(query.getSelectClause(), tables).isEmpty()) {
			return false;
		}
		return !columns(query.getWhereClauseRestrictions(), tables).isEmpty()
				|| columns(fetch.getPredicate(), tables).stream().anyMatch(attributeColumns(role)::contains)
				|| joins.stream()
					.anyMatch((join) -> join != fetch && dropsRows(join)
							&& !columns(join.getPredicate(), tables).isEmpty());
	}

	private static boolean dropsRows(TableGroupJoin join) {
		Object part = join.getJoinedGroup().getModelPart();
		return join.getJoinType() == SqlAstJoinType.INNER && !(part instanceof CollectionPart)
				&& !(part instanceof ToOneAttributeMapping target && !target.isNullable());
	}

	/**
	 * The mapping's own condition uses only the key, a discriminator or a soft delete.
	 */
	private static Set<String> attributeColumns(PluralAttributeMapping role) {
		Set<String> columns = new HashSet<>();
		SelectableConsumer add = (index, column) -> columns.add(column.getSelectionExpression());
		role.getElementDescriptor().forEachSelectable(add);
		if (role.getElementDescriptor() instanceof EntityValuedModelPart element) {
			element.getEntityMappingType().forEachSelectable(add);
			element.getEntityMappingType().getIdentifierMapping().forEachSelectable(add);
		}
		role.getKeyDescriptor().visitKeySelectables((index, column) -> columns.remove(column.getSelectionExpression()));
		return columns;
	}

	// Accessing the tables of an uninitialized join would add them to the query.
	private static Stream<TableGroupJoin> joins(TableGroup group) {
		return Stream.concat(group.getNestedTableGroupJoins().stream(), group.getTableGroupJoins().stream())
			.filter(TableGroupJoin::isInitialized)
			.flatMap((join) -> Stream.concat(Stream.of(join), joins(join.getJoinedGroup())));
	}

	private static Stream<TableReference> tables(TableGroup group) {
		return (group instanceof VirtualTableGroup) ? Stream.empty()
				: Stream.concat(Stream.of(group.getPrimaryTableReference()),
						group.getTableReferenceJoins().stream().map(TableReferenceJoin::getJoinedTableReference));
	}

	private static List<String> columns(@Nullable SqlAstNode node, Set<String> tables) {
		List<String> columns = new ArrayList<>();
		if (node != null) {
			node.accept(new AbstractSqlAstWalker() {
				@Override
				public void visitColumnReference(ColumnReference column) {
					if (tables.contains(column.getQualifier())) {
						columns.add(column.getColumnExpression());
					}
				}
			});
		}
		return columns;
	}

	static final class Initiator implements SessionFactoryServiceInitiator<JdbcValuesMappingProducerProvider> {

		@Override
		public Class<JdbcValuesMappingProducerProvider> getServiceInitiated() {
			return JdbcValuesMappingProducerProvider.class;
		}

		@Override
		public JdbcValuesMappingProducerProvider initiateService(SessionFactoryServiceInitiatorContext context) {
			JdbcValuesMappingProducerProvider target = Objects
				.requireNonNull(context.getServiceRegistry().getParentServiceRegistry())
				.requireService(getServiceInitiated());
			// Hibernate Reactive casts the producers to its own type.
			return target.getClass().getName().startsWith("org.hibernate.reactive.") ? target
					: new RestrictedFetches(target);
		}

	}

	/** Hibernate resolves the mapping before each execution. */
	private record Reporting(JdbcValuesMappingProducer target) implements JdbcValuesMappingProducer {

		@Override
		public JdbcValuesMapping resolve(JdbcValuesMetadata metadata, LoadQueryInfluencers influencers,
				SessionFactoryImplementor factory) {
			SessionLocal.boundSessions()
				.filter((session) -> HibernateObserver.isRecording()
						&& session.getLoadQueryInfluencers() == influencers)
				.forEach(PartialCollections::beforeRestrictedFetch);
			return this.target.resolve(metadata, influencers, factory);
		}

		@Override
		public void addAffectedTableNames(Set<String> tables, SessionFactoryImplementor factory) {
			this.target.addAffectedTableNames(tables, factory);
		}

	}

}
