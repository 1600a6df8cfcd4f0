import type { AnyNode } from 'acorn';
import { listNames, toMemberName, walk } from './syntax-tree.ts';

type Handler = Extract<AnyNode, { params: unknown }>;

const ITERATORS: ReadonlySet<string | undefined> = new Set(['map', 'flatMap', 'forEach', 'reduce']);
const MUTATORS: ReadonlySet<string | undefined> = new Set(['push', 'unshift', 'splice', 'add', 'set', 'delete']);

/** The list of a call such as `items.map(send)`. */
export function findIterated(node: AnyNode): AnyNode | undefined {
  return findReceiver(node, ITERATORS);
}

/**
 * Finds the branches that no failure decides: those that test `changed()` or the handler's payload, and the loops over
 * lists that the script neither builds nor filters.
 */
export function findFixedBranches(root: AnyNode): readonly AnyNode[] {
  const fixed: AnyNode[] = [];
  const loops: { readonly list: AnyNode; readonly branch: AnyNode }[] = [];
  const handlers: Handler[] = [];
  const built = listBuilt(root);
  walk(root, (node) => {
    if (node.type === 'IfStatement' && isChange(node.test))
      fixed.push(node.consequent, node.alternate ?? node.consequent);
    if (node.type === 'ForOfStatement') loops.push({ list: node.right, branch: node.body });
    if (node.type === 'Property' && listNames(node.key)[0] === 'run' && 'params' in node.value)
      handlers.push(node.value);
    const list = findIterated(node);
    if (list !== undefined) loops.push({ list, branch: node });
  });
  const isFixed = (list: AnyNode) => !selects(list) && !listNamesAndMembers(list).some((name) => built.has(name));
  return [
    ...fixed,
    ...handlers.flatMap((handler) => findPayloadBranches(handler, built)),
    ...loops.flatMap(({ list, branch }) => (isFixed(list) ? branch : [])),
  ];
}

/** The branches of the `if` statements that read only the payload and the items of its lists. */
function findPayloadBranches({ params: [payload], body }: Handler, built: ReadonlySet<string>): readonly AnyNode[] {
  const inputs = new Set(payload && listNames(payload));
  const own = listBuilt(body);
  // A helper can change a property of the payload, but not a variable of the handler.
  const isChanged = (name: string) => (inputs.has(name) ? own : built).has(name);
  const isInput = (node: AnyNode) =>
    listNames(node).every((name) => inputs.has(name)) && !listNamesAndMembers(node).some(isChanged);
  const branches: AnyNode[] = [];
  const items = new Set<AnyNode>();
  walk(body, (node) => {
    if (node.type === 'IfStatement' && isInput(node.test))
      branches.push(node.consequent, node.alternate ?? node.consequent);
    if (node.type === 'ForOfStatement' && node.left.type === 'VariableDeclaration' && isInput(node.right))
      for (const item of node.left.declarations) items.add(item);
    // Any other declaration hides an input of the same name.
    const declared = node.type === 'VariableDeclarator' ? [node.id] : 'params' in node ? node.params : [];
    for (const name of declared.flatMap(listNames)) inputs[items.has(node) ? 'add' : 'delete'](name);
  });
  return branches;
}

/** Properties have a leading dot, and `this` counts as a variable. */
function listNamesAndMembers(root: AnyNode): readonly string[] {
  const names = [...listNames(root)];
  walk(root, (node) => {
    if (node.type === 'MemberExpression') names.push(`.${toMemberName(node)}`);
    if (node.type === 'ThisExpression') names.push('this');
  });
  return names;
}

/** The names of the variables and properties that the code changes. */
function listBuilt(root: AnyNode): ReadonlySet<string> {
  const built = new Set<string>();
  walk(root, (node) => {
    const target = findBuilt(node);
    if (target !== undefined) for (const name of listNamesAndMembers(target)) built.add(name);
  });
  return built;
}

function findBuilt(node: AnyNode): AnyNode | undefined {
  if (node.type === 'AssignmentExpression') return node.left;
  if (node.type === 'UpdateExpression') return node.argument;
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
