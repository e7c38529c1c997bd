package io.distributedlock.boot.autoconfigure.remedy;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

import io.distributedlock.LockSettings;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.properties.Times;
import io.distributedlock.boot.autoconfigure.shedlock.ShedLockProperties;
import io.distributedlock.boot.autoconfigure.spelling.LockNames;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.method.LockOperation;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;

/**
 * Writes the advice to change a setting. The property of a lock overrides its annotation,
 * but not a request in code, an adaptive ttl, or the values of ShedLock.
 */
public final class Remedies {

	private final DistributedLockProperties properties;

	private final BeanFactory beans;

	public Remedies(DistributedLockProperties properties, BeanFactory beans) {
		this.properties = properties;
		this.beans = beans;
	}

	/**
	 * Returns the remedies for one lock name.
	 * @param inForce the settings of its latest request
	 */
	public OfLock of(String name, LockSettings inForce) {
		List<LockSettings> declared = this.beans.getBeanProvider(DefaultDistributedLockAdvisor.class)
			.stream()
			.flatMap((advisor) -> advisor.declaredLocks().stream())
			.filter((lock) -> lock.name().equals(name))
			.map(LockOperation::settings)
			.toList();
		boolean adaptive = this.properties.entryFor(name)
			.map(DistributedLockProperties.Lock::adaptiveTtl)
			.filter(DistributedLockProperties.AdaptiveTtlProperties::enabled)
			.isPresent();
		boolean shedLock = this.beans.getBeanProvider(ShedLockProperties.class)
			.stream()
			.anyMatch((adapter) -> adapter.enabled() && adapter.name().equals(name));
		LockEngine engine = this.beans.getBeanProvider(LockEngine.class).getIfUnique();
		return new OfLock(name, inForce, declared, (engine != null) ? engine.settings(name) : inForce, adaptive,
				shedLock);
	}

	/**
	 * The remedies for one lock name. Each is one or more complete sentences.
	 *
	 * @param name the name of the lock
	 * @param inForce the settings of its latest request
	 * @param declared the settings of the annotations with this name
	 * @param configured the settings of a request that specifies none
	 * @param adaptive whether the ttl is adaptive
	 * @param shedLock whether ShedLock acquires the lock
	 */
	public record OfLock(String name, LockSettings inForce, List<LockSettings> declared, LockSettings configured,
			boolean adaptive, boolean shedLock) {

		public String ttl(Duration ttl) {
			if (this.shedLock) {
				return "Raise ShedLock's lockAtMostFor to at least " + Times.text(ttl) + ".";
			}
			if (this.adaptive) {
				return "Set " + LockNames.property(this.name, "adaptive-ttl.min=" + Times.text(ttl))
						+ ", and adaptive-ttl.max at least as high.";
			}
			return duration("ttl", "withTtl", ttl, LockSettings::ttl);
		}

		public String waitTime(Duration waitTime) {
			return duration("wait-time", "withWaitTime", waitTime, LockSettings::waitTime);
		}

		public String maxHold(Duration maxHold) {
			return duration("max-hold", "withMaxHold", maxHold, LockSettings::maxHold);
		}

		public String renew() {
			if (this.shedLock) {
				return "ShedLock's locks are not renewed. Replace @SchedulerLock with @DistributedLock for renewal.";
			}
			return set("renew", "true", "withRenew(true)", LockSettings::renew) + (this.adaptive
					? " Also remove " + LockNames.property(this.name, "adaptive-ttl") + ", which excludes renewal."
					: "");
		}

		public String shed() {
			return set("shed", "true", "withShed(true)", LockSettings::shed);
		}

		private String duration(String property, String method, Duration value,
				Function<LockSettings, @Nullable Object> setting) {
			String text = Times.text(value);
			String argument = text.endsWith("ms") ? "ofMillis(" + value.toMillis() : "ofSeconds(" + value.toSeconds();
			return set(property, text, method + "(Duration." + argument + "))", setting);
		}

		private String set(String property, String value, String call,
				Function<LockSettings, @Nullable Object> setting) {
			Object current = setting.apply(this.inForce);
			String assignment = "Set " + LockNames.property(this.name, property + "=" + value);
			if (this.declared.stream().anyMatch((settings) -> Objects.equals(setting.apply(settings), current))) {
				return assignment + ".";
			}
			if (Objects.equals(setting.apply(this.configured), current)) {
				// The request may specify the same value as the configuration.
				return assignment + ", or use " + call + " if the request in the code specifies this setting.";
			}
			return "The code specifies this setting, which overrides the property " + property + ". Use " + call
					+ " in the request, or change the corresponding argument of the call.";
		}

	}

}
