package io.distributedlock.spring.expression;

import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link MethodVariables}.
 */
class MethodVariablesTests {

	// Interfaces of the JDK carry no parameter names.
	@Test
	void classWithoutParameterNamesIsToldSo() throws NoSuchMethodException {
		MethodVariables variables = new MethodVariables(
				List.of(Map.class.getMethod("put", Object.class, Object.class)));
		assertThat(variables.advice()).contains("Compile with -parameters, or use #p0 to #p1");
		assertThat(variables.index("p1")).isEqualTo(1);
	}

}
