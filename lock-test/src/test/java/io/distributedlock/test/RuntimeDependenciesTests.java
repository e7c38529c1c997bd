package io.distributedlock.test;

import java.util.stream.IntStream;

import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathFactory;

import org.junit.jupiter.api.Test;
import org.w3c.dom.NodeList;
import org.xml.sax.InputSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An application that uses the in-memory store in production receives no test library.
 */
class RuntimeDependenciesTests {

	private static final String TRANSITIVE = "/*/*[local-name()='dependencies']"
			+ "/*[not(*[local-name()='optional']='true' or *[local-name()='scope']='test')]"
			+ "/*[local-name()='artifactId']";

	@Test
	void applicationInheritsOnlyTheCoreAndItsDependencies() throws Exception {
		assertThat(transitiveDependencies("pom.xml")).containsExactly("lock-core");
		assertThat(transitiveDependencies("../lock-core/pom.xml")).containsOnly("slf4j-api", "jspecify");
		assertThat(transitiveDependencies("../pom.xml")).isEmpty();
	}

	private static String[] transitiveDependencies(String pom) throws Exception {
		NodeList names = (NodeList) XPathFactory.newInstance()
			.newXPath()
			.evaluate(TRANSITIVE, new InputSource(pom), XPathConstants.NODESET);
		return IntStream.range(0, names.getLength())
			.mapToObj((index) -> names.item(index).getTextContent())
			.toArray(String[]::new);
	}

}
