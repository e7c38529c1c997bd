package io.distributedlock.spring.expression;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

import io.distributedlock.text.KeyText;
import org.jspecify.annotations.Nullable;

import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Collects the components of the records and other value objects in a value. A type with
 * a converter has none.
 */
final class Components {

	private final List<Component> found = new ArrayList<>();

	private final ExpressionSite site;

	// A value that exceeds the limits of a key is rejected later.
	private int remaining = KeyText.MAX_VALUES;

	private Components(ExpressionSite site) {
		this.site = site;
	}

	/**
	 * Returns the components that have no components themselves.
	 * @param source the expression of the value
	 */
	static List<Component> of(String source, @Nullable Object value, ExpressionSite site) {
		Components components = new Components(site);
		components.visit(source, value, 0);
		return components.found;
	}

	// Returns whether the value has fields.
	private boolean visit(String path, @Nullable Object wrapped, int depth) {
		Object value = ObjectUtils.unwrapOptional(wrapped);
		if (value == null || KeyText.isScalar(value.getClass()) || depth > KeyText.MAX_DEPTH || --this.remaining < 0
				|| this.site.beans().converter(value.getClass()) != null) {
			return false;
		}
		Collection<?> elements = UnstableText.elements(value);
		if (elements != null) {
			int index = 0;
			for (Object element : elements) {
				visit(path + "[" + index++ + "]", element, depth + 1);
			}
			return false;
		}
		Object resolved = EntityKeys.resolve(value, this.site);
		List<Field> fields = KeyText.isScalar(resolved.getClass()) ? List.of() : KeyText.fields(resolved.getClass());
		for (Field field : fields) {
			Component component = new Component(path + "." + field.getName(),
					ReflectionUtils.getField(field, resolved));
			if (!visit(component.path(), component.value(), depth + 1)) {
				this.found.add(component);
			}
		}
		return !fields.isEmpty();
	}

	record Component(String path, @Nullable Object value) {
	}

}
