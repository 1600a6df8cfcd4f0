import { parseSync } from '@swc/core';

/** A node of the parser's tree, read without trusting its shape. */
export type Node = { readonly type: string; readonly [field: string]: unknown };

/** Parses TypeScript; positions in the result are 1-based byte offsets into `text`. */
export function parse(text: string): Node {
  return parseSync(text, { syntax: 'typescript', target: 'es2023' }) as unknown as Node;
}

export function isNode(value: unknown): value is Node {
  return typeof value === 'object' && value !== null && typeof (value as { type?: unknown }).type === 'string';
}

/** The child nodes of a node, in source order as far as the parser keeps it. */
export function* children(node: object): Generator<Node> {
  for (const value of Object.values(node)) {
    for (const item of Array.isArray(value) ? value : [value]) {
      if (isNode(item)) yield item;
      else if (typeof item === 'object' && item !== null) yield* children(item);
    }
  }
}

/** All nodes below a node, each before its children. */
export function descendants(node: Node): Node[] {
  return [...children(node)].flatMap((child) => [child, ...descendants(child)]);
}

/** The name of an identifier, or of anything that carries one; undefined when there is none. */
export function nameOf(value: unknown): string | undefined {
  if (!isNode(value)) return undefined;
  const name = value.value;
  if (value.type === 'PrivateName' && isNode(value.id)) return `#${nameOf(value.id)}`;
  return typeof name === 'string' ? name : undefined;
}

/** The argument expressions of a call or a `new` expression. */
export function callArguments(call: Node): Node[] {
  const given = (call.arguments ?? []) as readonly { readonly expression: Node }[];
  return given.map(({ expression }) => expression);
}

/** The line of `text` on which a node starts. */
export function findLine(text: string, node: Node): number {
  const { start = 1 } = (node.span ?? {}) as { start?: number };
  return Buffer.from(text)
    .toString('utf8', 0, start - 1)
    .split('\n').length;
}
