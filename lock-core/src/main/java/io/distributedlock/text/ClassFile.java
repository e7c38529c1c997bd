package io.distributedlock.text;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * The constant pool of a class, and the code of its methods (JVMS, chapter 4).
 */
final class ClassFile {

	private final Class<?> type;

	private final String[] texts;

	private final int[][] references;

	private final Map<String, byte[]> methods = new HashMap<>();

	ClassFile(Class<?> type) throws IOException {
		this.type = type;
		// A class that is generated at run time, such as a lazy proxy, has no file.
		try (InputStream stream = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
			if (stream == null) {
				throw new IOException("No class file for " + type.getName());
			}
			DataInputStream in = new DataInputStream(stream);
			in.skipNBytes(8);
			this.texts = new String[in.readUnsignedShort()];
			this.references = new int[this.texts.length][];
			readConstants(in);
			in.skipNBytes(6);
			in.skipNBytes(2L * in.readUnsignedShort());
			// Fields have the same layout as methods, but no code.
			readMembers(in);
			readMembers(in);
		}
	}

	Class<?> type() {
		return this.type;
	}

	/**
	 * Returns the {@code Code} attribute of a method that this class declares.
	 */
	@Nullable ByteBuffer code(Member method) {
		byte[] code = this.methods.get(method.name() + method.descriptor());
		return (code != null) ? ByteBuffer.wrap(code) : null;
	}

	Member member(int index) {
		int[] member = this.references[index];
		int[] signature = this.references[member[1]];
		return new Member(this.texts[this.references[member[0]][0]].replace('/', '.'), this.texts[signature[0]],
				this.texts[signature[1]]);
	}

	private void readConstants(DataInputStream in) throws IOException {
		int index = 1;
		while (index < this.texts.length) {
			int tag = in.readUnsignedByte();
			switch (tag) {
				case 1 -> this.texts[index] = in.readUTF();
				case 7, 8, 16, 19, 20 -> this.references[index] = new int[] { in.readUnsignedShort() };
				case 3, 4, 9, 10, 11, 12, 17, 18 ->
					this.references[index] = new int[] { in.readUnsignedShort(), in.readUnsignedShort() };
				case 5, 6 -> in.skipNBytes(8);
				case 15 -> in.skipNBytes(3);
				default -> throw new IOException("Unknown constant " + tag);
			}
			index += (tag == 5 || tag == 6) ? 2 : 1;
		}
	}

	private void readMembers(DataInputStream in) throws IOException {
		for (int members = in.readUnsignedShort(); members > 0; members--) {
			in.skipNBytes(2);
			String signature = this.texts[in.readUnsignedShort()] + this.texts[in.readUnsignedShort()];
			for (int attributes = in.readUnsignedShort(); attributes > 0; attributes--) {
				String name = this.texts[in.readUnsignedShort()];
				byte[] content = in.readNBytes(in.readInt());
				if (name.equals("Code")) {
					this.methods.put(signature, content);
				}
			}
		}
	}

	record Member(String owner, String name, String descriptor) {
	}

}
