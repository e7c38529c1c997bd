package io.distributedlock.interleavings;

import java.lang.reflect.Field;
import java.util.Map;

import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.gate.StoreGates;
import io.distributedlock.engine.store.CommandBudget;
import io.distributedlock.engine.store.CommandBudget.Lane;
import org.pastalab.fray.runtime.Runtime;

/**
 * Reads the parts of an engine that its API does not expose.
 */
final class Internals {

	private Internals() {
	}

	static StoreGates gates(LockEngine engine) {
		return (StoreGates) ((Map<?, ?>) field(field(engine, "parts"), "stores")).values().iterator().next();
	}

	static CommandBudget budget(LockEngine engine) {
		return (CommandBudget) field(gates(engine), "budget");
	}

	static Lane backgroundLane(CommandBudget budget) {
		return (Lane) field(budget, "background");
	}

	private static Object field(Object target, String name) {
		// The steps of reflection depend on caches that outlive a schedule.
		Runtime.onSkipPrimitive("reflection");
		try {
			Field field = target.getClass().getDeclaredField(name);
			field.setAccessible(true);
			return field.get(target);
		}
		catch (ReflectiveOperationException ex) {
			throw new IllegalStateException("The engine has changed. Update " + Internals.class.getName(), ex);
		}
		finally {
			Runtime.onSkipPrimitiveDone("reflection");
		}
	}

}
