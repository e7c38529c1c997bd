package io.distributedlock.boot.autoconfigure.monitoring;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import io.distributedlock.spring.leader.LeaderElection;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Finds the locks of {@link LeaderElection} beans, whose long holds are intended.
 */
public final class Elections {

	private Elections() {
	}

	// Creates no bean, because listeners call this method during acquisitions.
	public static List<String> lockNames(ConfigurableListableBeanFactory beans) {
		return Stream.of(beans.getBeanNamesForType(LeaderElection.class, false, false))
			.filter(beans::containsSingleton)
			.map(beans::getBean)
			// A bean method can return null.
			.filter(LeaderElection.class::isInstance)
			.map((election) -> ((LeaderElection) election).name())
			.filter(Objects::nonNull)
			.toList();
	}

}
