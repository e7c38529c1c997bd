import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Writes a patch of java.base into the JDK that Fray has linked. Fray's virtual clock does
 * not reach JDK classes, so scheduled executors would follow the real clock. The patch also
 * derives ThreadLocalRandom from the virtual clock, so that jitter can be replayed.
 */
public final class VirtualTime {

	private static final ClassDesc FRAY = ClassDesc.of("org.pastalab.fray.runtime.Runtime");

	private static final MethodTypeDesc RETURNS_LONG = MethodTypeDesc.ofDescriptor("()J");

	private static final List<String> CLASSES = List.of("ScheduledThreadPoolExecutor",
			"ScheduledThreadPoolExecutor$ScheduledFutureTask", "CompletableFuture", "CompletableFuture$Signaller",
			"ThreadLocalRandom");

	private VirtualTime() {
	}

	public static void main(String[] arguments) throws Exception {
		Path patch = Files.createDirectories(Path.of(arguments[0], "virtual-time/java/util/concurrent"));
		try (FileSystem image = FileSystems.newFileSystem(URI.create("jrt:/"), Map.of("java.home", arguments[0]))) {
			for (String name : CLASSES) {
				Path original = image.getPath("/modules/java.base/java/util/concurrent", name + ".class");
				Files.write(patch.resolve(name + ".class"), redirect(Files.readAllBytes(original)));
			}
		}
	}

	private static byte[] redirect(byte[] original) {
		ClassFile files = ClassFile.of();
		return files.transformClass(files.parse(original), ClassTransform.transformingMethodBodies((code, element) -> {
			if (calls(element, "java/lang/System", "nanoTime")) {
				code.invokestatic(FRAY, "onNanoTime", RETURNS_LONG);
			}
			else if (calls(element, "java/util/concurrent/ThreadLocalRandom", "nextSeed")) {
				code.pop().invokestatic(FRAY, "onNanoTime", RETURNS_LONG);
			}
			else {
				code.with(element);
			}
		}));
	}

	private static boolean calls(Object element, String owner, String method) {
		return element instanceof InvokeInstruction call && call.owner().asInternalName().equals(owner)
				&& call.name().equalsString(method);
	}

}
