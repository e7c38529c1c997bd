package io.distributedlock.boot.autoconfigure.adapter;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

import io.distributedlock.boot.autoconfigure.diagnostics.LockStoreSetupException;
import org.jspecify.annotations.Nullable;

import org.springframework.aot.AotDetector;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.core.env.Environment;
import org.springframework.core.type.MethodMetadata;
import org.springframework.util.StringUtils;

/**
 * Fails startup if both an adapter and another starter offer a bean, and the application
 * has not chosen one. The order of the auto-configurations would otherwise decide, and
 * instances that use different beans do not exclude each other.
 *
 * @param type the interface that both beans implement
 * @param adapter the class of the adapter, after which its bean is named
 * @param configuration the auto-configuration of the adapter
 * @param property the name of the adapter's properties, and its default lock name
 */
public record AdapterChoice(Class<?> type, Class<?> adapter, Class<?> configuration,
		String property) implements BeanFactoryPostProcessor {

	/** The first bean of this library's auto-configurations. */
	private static final String FIRST_BEAN = "lockPropertiesCheck";

	private static final String ACTION = "Choose the one that your running instances use, or stop them first. To use"
			+ " the other bean, set distributed-lock.%1$s.enabled=false. To use this library's adapter, declare: @Bean"
			+ " %2$s chosen%3$s(LockTemplate locks) { return new %2$s(locks, \"%4$s\"); } If the other bean remains and"
			+ " does not decorate yours, add @Primary to yours. If that bean is primary itself, exclude its"
			+ " auto-configuration instead.";

	@Override
	public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
		// With AOT, the conditions and this check have run during the build.
		if (AotDetector.useGeneratedArtifacts()) {
			return;
		}
		List<String> existing = List
			.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, this.type, true, false));
		Set<String> others = findOtherOffers(beans, existing);
		if (!others.isEmpty() && beansOfStarters(beans).containsAll(existing)) {
			String lockName = beans.getBean(Environment.class)
				.getProperty("distributed-lock." + this.property + ".name", this.property);
			throw new LockStoreSetupException(
					"Both this library and " + String.join(" and ", others) + " offer a " + this.type.getSimpleName()
							+ ". Instances that use different ones would not exclude each other.",
					ACTION.formatted(this.property, this.adapter.getSimpleName(), this.type.getSimpleName(), lockName));
		}
	}

	private Set<String> findOtherOffers(ConfigurableListableBeanFactory beans, List<String> existing) {
		String adapterName = StringUtils.uncapitalize(this.adapter.getSimpleName());
		String source = declaringClass(beans, adapterName);
		// A test may have replaced the adapter with a mock, which has no declaring class.
		boolean active = existing.contains(adapterName)
				&& (source == null || source.equals(this.configuration.getName()));
		Set<String> others = new TreeSet<>();
		for (String name : existing) {
			if (!active || !(name.equals(adapterName) || accompaniesAdapter(beans, name))) {
				String declaring = declaringClass(beans, name);
				others.add((declaring != null) ? declaring + "#" + name : "the bean '" + name + "'");
			}
		}
		if (active) {
			ConditionEvaluationReport.get(beans).getConditionAndOutcomesBySource().forEach((element, outcomes) -> {
				if (StreamSupport.stream(outcomes.spliterator(), false)
					.anyMatch((each) -> hasYielded(each.getOutcome(), adapterName))) {
					others.add(element);
				}
			});
		}
		return others;
	}

	// The message of a bean condition names the beans that it has found.
	private static boolean hasYielded(ConditionOutcome outcome, String adapterName) {
		String message = String.valueOf(outcome.getMessage());
		return !outcome.isMatch() && !message.startsWith("@ConditionalOnSingleCandidate")
				&& List.of(message.split("\\W+")).contains(adapterName);
	}

	/**
	 * Returns whether a bean decorates the adapter or is an additional registry. Spring
	 * Integration's components each receive their registry explicitly.
	 */
	private boolean accompaniesAdapter(ConfigurableListableBeanFactory beans, String name) {
		if (!beans.containsBeanDefinition(name)
				|| !(beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition definition)) {
			return false;
		}
		Method factory = definition.getResolvedFactoryMethod();
		boolean decorates = factory != null && Stream.of(factory.getParameterTypes())
			.anyMatch((parameter) -> this.type.isAssignableFrom(parameter) && parameter.isAssignableFrom(this.adapter));
		return decorates || (!definition.isPrimary() && this.type.getSimpleName().equals("LockRegistry"));
	}

	// The application's beans are registered before those of any auto-configuration.
	private static List<String> beansOfStarters(ConfigurableListableBeanFactory beans) {
		List<String> starters = ImportCandidates.load(AutoConfiguration.class, beans.getBeanClassLoader())
			.getCandidates();
		return Stream.of(beans.getBeanDefinitionNames()).dropWhile((name) -> {
			String declaring = declaringClass(beans, name);
			return !name.equals(FIRST_BEAN) && (declaring == null || !starters.contains(declaring));
		}).toList();
	}

	private static @Nullable String declaringClass(ConfigurableListableBeanFactory beans, String name) {
		MethodMetadata method = (beans.containsBeanDefinition(name)
				&& beans.getBeanDefinition(name) instanceof AnnotatedBeanDefinition definition)
						? definition.getFactoryMethodMetadata() : null;
		return (method != null) ? method.getDeclaringClassName() : null;
	}

}
