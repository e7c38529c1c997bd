package io.distributedlock.application.reload;

import java.util.function.IntConsumer;

/**
 * An entity with one mapping under test. It is public, because {@link SampleLoader} loads
 * the implementations.
 */
public interface Sample {

	void identify(long id);

	/** Returns the mapped value, without digits that the database may round. */
	Object value();

	/** Returns code that changes the value, if possible through a retained reference. */
	IntConsumer editor();

	void changeOtherProperty();

	void replaceCollection();

	String state();

	int version();

}
