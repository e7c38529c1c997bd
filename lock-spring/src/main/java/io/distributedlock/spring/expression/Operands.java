package io.distributedlock.spring.expression;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.Operand.Branches;
import io.distributedlock.spring.expression.Operand.Form;

import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.BeanReference;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.ConstructorReference;
import org.springframework.expression.spel.ast.Literal;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.Operator;
import org.springframework.expression.spel.ast.SpelNodeImpl;
import org.springframework.expression.spel.ast.StringLiteral;
import org.springframework.expression.spel.ast.Ternary;
import org.springframework.expression.spel.ast.TypeReference;
import org.springframework.util.ClassUtils;

/**
 * Splits an expression into the operands whose texts it concatenates.
 *
 * @param check the declared types of the expression
 */
public record Operands(ExpressionCheck check) {

	private static final Pattern JOINS = Pattern.compile("concat|append|toString");

	private static final Pattern KEEPS_FORM = Pattern.compile("name|(name|toString|toLowerCase|toUpperCase)\\(\\)");

	private static final Pattern STRING = Pattern.compile("T\\((java\\.lang\\.)?String\\)");

	/**
	 * Returns the operands of a node, or the node itself if it is not a concatenation.
	 */
	public List<Operand> of(SpelNode node) {
		List<SpelNode> children = KeyConcatenation.children(node);
		return switch (node) {
			case Literal literal ->
				List.of(Operand.literal(literal.toStringAST(), String.valueOf(literal.getLiteralValue().getValue())));
			case CompoundExpression _ -> ofPath(children);
			case OpPlus _ when !isNumber(node) -> ofAll(children);
			case Operator _ -> List.of(Operand.of(node.toStringAST(), Form.NUMBER));
			case Ternary _ when children.stream().skip(1).allMatch(StringLiteral.class::isInstance) ->
				List.of(Operand.choice(node.toStringAST(), children.stream().skip(1).map(Literals::valueOf).toList()));
			case Ternary _ ->
				List.of(Operand.of(node.toStringAST(), new Branches(of(children.get(1)), of(children.get(2)))));
			case ConstructorReference _ when createsBuilder(node) -> ofAll(children.subList(1, children.size()));
			default -> List.of(Operand.of(node.toStringAST(), this.check.typeOf(node)));
		};
	}

	static boolean createsBuilder(SpelNode constructor) {
		return constructor.getChild(0).toStringAST().endsWith("StringBuilder");
	}

	private List<Operand> ofAll(List<SpelNode> nodes) {
		return nodes.stream().flatMap((node) -> of(node).stream()).toList();
	}

	private List<Operand> ofPath(List<SpelNode> steps) {
		if (steps.size() == 1) {
			return of(steps.getFirst());
		}
		SpelNode last = steps.getLast();
		String source = path(steps).toStringAST();
		Operand whole = Operand.of(source, this.check.typeOf(last));
		if (steps.size() == 2 && last instanceof MethodReference call
				&& (steps.getFirst() instanceof TypeReference || call.getName().equals("formatted"))) {
			return ofPrinter(steps.getFirst(), call).orElse(List.of(whole));
		}
		// A method of a bean is not that of a String, whatever its name is.
		if (steps.size() == 2 && steps.getFirst() instanceof BeanReference) {
			return List.of(whole);
		}
		List<Operand> receiver = ofPath(steps.subList(0, steps.size() - 1));
		if (receiver.size() == 1 && receiver.getFirst().form() != Form.TEXT && keepsForm(last, receiver.getFirst())) {
			return List.of(receiver.getFirst().printedBy(source));
		}
		if (last instanceof MethodReference call && JOINS.matcher(call.getName()).matches()
				&& receiver.size() + call.getChildCount() > 1) {
			return Stream.concat(receiver.stream(), ofAll(KeyConcatenation.children(call)).stream()).toList();
		}
		return List.of(whole);
	}

	private static boolean keepsForm(SpelNode step, Operand receiver) {
		String member = step.toStringAST();
		return KEEPS_FORM.matcher(member).matches() && (!member.startsWith("name") || receiver.form() == Form.CHOICE);
	}

	private Optional<List<Operand>> ofPrinter(SpelNode receiver, MethodReference call) {
		List<SpelNode> arguments = KeyConcatenation.children(call);
		if (receiver instanceof StringLiteral) {
			return Optional.of(ofFormat(Literals.valueOf(receiver), arguments));
		}
		if (arguments.isEmpty() || !STRING.matcher(receiver.toStringAST()).matches()) {
			return Optional.empty();
		}
		if (call.getName().equals("valueOf")) {
			return Optional.of(of(arguments.getFirst()));
		}
		List<SpelNode> values = arguments.subList(1, arguments.size());
		return Optional.of(arguments.getFirst())
			.filter((first) -> first instanceof StringLiteral && !values.isEmpty())
			.map(Literals::valueOf)
			.map((text) -> call.getName().equals("join") ? String.join(text, Collections.nCopies(values.size(), "%s"))
					: text)
			.map((format) -> ofFormat(format, values));
	}

	private List<Operand> ofFormat(String format, List<SpelNode> arguments) {
		String[] texts = format.replace("%%", "-").splitWithDelimiters("%[^a-zA-Z]*[a-zA-Z]", -1);
		List<Operand> operands = new ArrayList<>();
		for (int i = 0; i < texts.length; i++) {
			if (i % 2 == 0 || i / 2 >= arguments.size()) {
				operands.add(Operand.literal(ExpressionText.quote(texts[i]), texts[i]));
			}
			else {
				// A width, as in %08d, gives a value a fixed length.
				SpelNode argument = arguments.get(i / 2);
				operands.addAll(texts[i].matches(".*\\d+[a-zA-Z]")
						? List.of(Operand.of(argument.toStringAST(), Form.DELIMITED)) : of(argument));
			}
		}
		return operands;
	}

	/**
	 * Returns the node that evaluates some consecutive steps of a path.
	 */
	static SpelNodeImpl path(List<? extends SpelNode> steps) {
		SpelNodeImpl[] nodes = steps.toArray(SpelNodeImpl[]::new);
		return (nodes.length == 1) ? nodes[0]
				: new CompoundExpression(nodes[0].getStartPosition(), steps.getLast().getEndPosition(), nodes);
	}

	private boolean isNumber(SpelNode node) {
		if (node instanceof OpPlus) {
			List<SpelNode> operands = KeyConcatenation.children(node);
			// An operand of unknown type may be text, unless a number is added to it.
			return operands.stream().allMatch(this::isNumber) || (operands.stream().noneMatch(this::isText)
					&& operands.stream().anyMatch(Literal.class::isInstance));
		}
		return node instanceof Operator || (node instanceof Literal && !isText(node))
				|| ClassUtils.isAssignable(Number.class, this.check.typeOf(node));
	}

	private boolean isText(SpelNode node) {
		return node instanceof StringLiteral || (node instanceof OpPlus && !isNumber(node))
				|| CharSequence.class.isAssignableFrom(this.check.typeOf(node));
	}

}
