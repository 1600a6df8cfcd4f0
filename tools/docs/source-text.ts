import { isNode, type Node, nameOf } from '../syntax.ts';

/** The text of a string literal, a concatenation or a template, with `…` for each interpolated value. */
export function literalText(node: unknown): string | undefined {
  if (!isNode(node)) return undefined;
  if (node.type === 'StringLiteral') return nameOf(node);
  if (node.type === 'TemplateLiteral') return (node.quasis as readonly Node[]).map(({ cooked }) => cooked).join('…');
  if (node.type !== 'BinaryExpression' || node.operator !== '+') return undefined;
  const [left, right] = [literalText(node.left), literalText(node.right)];
  return left === undefined && right === undefined ? undefined : `${left ?? '…'}${right ?? '…'}`;
}
