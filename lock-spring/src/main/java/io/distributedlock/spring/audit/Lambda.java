package io.distributedlock.spring.audit;

import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.constant.ClassDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;

import io.distributedlock.spring.audit.MethodInterpreter.Call;
import io.distributedlock.spring.audit.Value.Known;

/**
 * A lambda or method reference.
 *
 * @param body the method that it calls
 * @param captured the slots that it has captured
 * @param line the line in the source file, or 0
 */
record Lambda(DirectMethodHandleDesc body, List<Value> captured, int line) {

	/**
	 * Returns the call of the body.
	 * @param arguments the arguments, or an empty list if they are unknown
	 */
	Call calledWith(List<Value> arguments) {
		Opcode opcode = switch (this.body.kind()) {
			case VIRTUAL, INTERFACE_VIRTUAL -> Opcode.INVOKEVIRTUAL;
			case SPECIAL, INTERFACE_SPECIAL -> Opcode.INVOKESPECIAL;
			default -> Opcode.INVOKESTATIC;
		};
		String owner = this.body.owner().descriptorString().replaceFirst("^L(.*);$", "$1");
		List<Value> slots = new ArrayList<>();
		Iterator<Value> values = arguments.iterator();
		for (ClassDesc parameter : this.body.invocationType().parameterList()) {
			Value value;
			if (slots.size() < this.captured.size()) {
				value = this.captured.get(slots.size());
			}
			else {
				value = values.hasNext() ? values.next() : Known.NOTHING;
			}
			slots.addAll(Collections.nCopies(TypeKind.from(parameter).slotSize(), value));
		}
		return new Call(opcode, owner, this.body.methodName(), this.body.lookupDescriptor(), slots, this.line);
	}

}
