import type { AnyNode } from 'acorn';
import { listNames, toMemberName, walk } from './syntax-tree.ts';

const ITERATORS: ReadonlySet<string | undefined> = new Set(['map', 'flatMap', 'forEach', 'reduce']);
const MUTATORS: ReadonlySet<string | undefined> = new Set(['push', 'unshift', 'splice', 'add', 'set', 'delete']);

/** The list of a call such as `items.map(send)`. */
export function findIterated(node: AnyNode): AnyNode | undefined {
  return findReceiver(node, ITERATORS);
}

/**
 * Finds the branches that no failure decides: those of `if (await changed(name))`, and the loops over lists that the script
 * neither builds nor filters.
 */
export function findFixedBranches(root: AnyNode): readonly AnyNode[] {
  const fixed: AnyNode[] = [];
  const loops: { readonly list: AnyNode; readonly branch: AnyNode }[] = [];
  const built = new Set<string>();
  walk(root, (node) => {
    if (node.type === 'IfStatement' && isChange(node.test))
      fixed.push(node.consequent, node.alternate ?? node.consequent);
    if (node.type === 'ForOfStatement') loops.push({ list: node.right, branch: node.body });
    const list = findIterated(node);
    if (list !== undefined) loops.push({ list, branch: node });
    const target = findBuilt(node);
    if (target !== undefined) for (const name of listNames(target)) built.add(name);
  });
  const isFixed = (list: AnyNode) => !selects(list) && !listNames(list).some((name) => built.has(name));
  return [...fixed, ...loops.flatMap(({ list, branch }) => (isFixed(list) ? branch : []))];
}

function findBuilt(node: AnyNode): AnyNode | undefined {
  if (node.type === 'AssignmentExpression') return node.left;
  if (node.type === 'VariableDeclarator') return node.init && selects(node.init) ? node.id : undefined;
  return findReceiver(node, MUTATORS);
}

/** Whether the value of the expression may be a selection. Callbacks such as the function of a step do not count. */
function selects(expression: AnyNode): boolean {
  let isFound = false;
  walk(expression, (node) => {
    isFound ||= node.type === 'ConditionalExpression' || /^(filter|flatMap|catch)$/.test(toMemberName(node) ?? '');
    return 'params' in node ? 'skip' : undefined;
  });
  return isFound;
}

function findReceiver(node: AnyNode, methods: ReadonlySet<string | undefined>): AnyNode | undefined {
  const callee = node.type === 'CallExpression' ? node.callee : undefined;
  return callee?.type === 'MemberExpression' && methods.has(toMemberName(callee)) ? callee.object : undefined;
}

function isChange(test: AnyNode): boolean {
  if (test.type === 'AwaitExpression' || test.type === 'UnaryExpression') return isChange(test.argument);
  return test.type === 'CallExpression' && (toMemberName(test.callee) ?? listNames(test.callee)[0]) === 'changed';
}
