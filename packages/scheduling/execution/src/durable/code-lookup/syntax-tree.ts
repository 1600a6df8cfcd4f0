import type { AnyNode } from 'acorn';

export interface Range {
  readonly start: number;
  readonly end: number;
}

export function contains({ start, end }: Range, at: number): boolean {
  return start <= at && at < end;
}

/** The variables that the node refers to, in the order of its text. */
export function listNames(root: AnyNode): readonly string[] {
  const names: string[] = [];
  walk(root, (node) => {
    if (node.type === 'Identifier') names.push(node.name);
  });
  return names;
}

export function isFunction(node: AnyNode | undefined): boolean {
  return node?.type.includes('Function') === true;
}

export function toMemberName(node: AnyNode): string | undefined {
  return node.type === 'MemberExpression' && node.property.type === 'Identifier' ? node.property.name : undefined;
}

/** Visits parents first. It leaves out the names of properties, which refer to no variable. */
export function walk(node: AnyNode, visit: (node: AnyNode) => unknown): void {
  if (visit(node) === 'skip') return;
  const isComputed = 'computed' in node && node.computed;
  for (const [field, value] of Object.entries(node)) {
    if (typeof value !== 'object' || (!isComputed && (field === 'key' || field === 'property'))) continue;
    for (const child of Array.isArray(value) ? value : [value]) if (typeof child?.type === 'string') walk(child, visit);
  }
}
