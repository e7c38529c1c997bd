package io.distributedlock.spring.aop;

import java.lang.reflect.Method;

import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.InvalidDistributedLockException;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests the remedy for SpEL in the attributes that do not support it.
 */
class ExpressionInSettingTests {

	@ParameterizedTest
	@ValueSource(strings = { "Ttl", "WaitTime", "Renew", "MinHold", "MaxHold", "KeepFor", "Fair", "Permits" })
	void failureNamesTheMethodThatSetsTheValueForEachCall(String setting) {
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS, (name) -> LockSettings.NONE,
				OnActiveTransaction.DEFER, true, null);
		LockOperationSource source = new LockOperationSource(new LockOperationParser(() -> settings,
				(text) -> text.replace("${" + setting + "}", "#value").replaceAll("\\$\\{.*", ""), () -> null));
		assertThatExceptionOfType(InvalidDistributedLockException.class).isThrownBy(() -> source.findAll(Shop.class))
			.satisfies((ex) -> assertThat(ex.action()).contains("not SpEL", "LockRequest.with" + setting + "."));
		assertThat(LockRequest.class.getMethods()).extracting(Method::getName).contains("with" + setting);
	}

	static class Shop {

		@DistributedLock(name = "stock", ttl = "${Ttl}", waitTime = "${WaitTime}", renew = "${Renew}",
				minHold = "${MinHold}", maxHold = "${MaxHold}", keepFor = "${KeepFor}", fair = "${Fair}",
				permits = "${Permits}")
		public void buy(String value) {
		}

	}

}
