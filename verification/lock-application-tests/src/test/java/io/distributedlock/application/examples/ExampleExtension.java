package io.distributedlock.application.examples;

import java.io.IOException;

import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Builds the {@link ExampleProject} of a test method and closes it afterwards.
 */
class ExampleExtension implements BeforeEachCallback, ParameterResolver, AfterEachCallback {

	private static final Namespace NAMESPACE = Namespace.create(ExampleExtension.class);

	@Override
	public void beforeEach(ExtensionContext context) throws IOException {
		ExampleProject project = new ExampleProject(context.getRequiredTestMethod().getAnnotation(Example.class));
		context.getStore(NAMESPACE).put(ExampleProject.class, project);
		project.build();
	}

	@Override
	public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
		return parameter.getParameter().getType() == ExampleProject.class;
	}

	@Override
	public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
		return context.getStore(NAMESPACE).get(ExampleProject.class);
	}

	@Override
	public void afterEach(ExtensionContext context) throws IOException {
		ExampleProject project = context.getStore(NAMESPACE).remove(ExampleProject.class, ExampleProject.class);
		if (project != null) {
			project.close();
		}
	}

}
