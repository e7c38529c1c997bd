package io.distributedlock.testsupport;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;

import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLocksProvider;

/**
 * Gives the server of a contract class exclusively to each test that floods it with
 * commands. On a slow machine, the commands of concurrent tests would otherwise time out.
 */
public final class BurstsRunAlone implements ResourceLocksProvider {

	@Override
	public Set<Lock> provideForMethod(List<Class<?>> enclosingTypes, Class<?> testClass, Method testMethod) {
		boolean burst = testMethod.getName().endsWith("ReportedAsNotExecutedHasNoEffect")
				|| testMethod.getName().endsWith("OnAnUnreliableNetwork");
		return Set.of(new Lock(testClass.getName(), burst ? ResourceAccessMode.READ_WRITE : ResourceAccessMode.READ));
	}

}
