/** Finds the code that handles errors in a script: `catch` and `finally` blocks, and the callbacks that stand for them. */
import { type AnyNode, type Options, Parser } from 'acorn';
import { type ControlFlow, isLoop, outlineControlFlow } from './control-flow.ts';
import { findFailureBranches } from './failure-branches.ts';
import { isFunction, listNames, type Range, toMemberName, walk } from './syntax-tree.ts';

interface CatchBlock extends Range {
  /** An error can leave the block after each call before this offset: it is a `finally` block, or a `throw` follows. */
  readonly throwsUntil: number;
  /** The block can wait for each call before this offset: an `await` or `return` follows. */
  readonly awaitsUntil: number;
}

export interface Outline extends ControlFlow {
  readonly blocks: readonly CatchBlock[];
  /** Expressions such as `await book().catch(() => cleanUp())`. Once `cleanUp` has resumed, its stack lacks the callback. */
  readonly ambiguousAwaits: readonly Range[];
  /** Conditional code that leads to a `throw`, as in `if (error) { await release(); throw error; }`. */
  readonly failureBranches: readonly Range[];
  readonly loops: readonly Range[];
}

type Kind = 'catch' | 'finally';

interface Callback {
  readonly node: AnyNode;
  readonly kind: Kind;
}

/** A parse blocks the event loop, and its tree takes thirty times the size of the text. */
export const PARSED_CHARACTERS_MAX = 512 * 1024;
const LOOK_BEHIND_CHARACTERS = 16 * 1024;
const LOOK_BEHIND_CALLS = 5;

/** These accept modules, scripts and single functions alike. */
const OPTIONS: Options = {
  ecmaVersion: 'latest',
  allowAwaitOutsideFunction: true,
  allowImportExportEverywhere: true,
  allowReturnOutsideFunction: true,
  allowSuperOutsideMethod: true,
  checkPrivateFields: false,
};

/** Returns undefined if the script has syntax that the parser does not know. */
export function outlineScript(text: string): Outline | undefined {
  try {
    return toOutline(Parser.parse(text, OPTIONS), 0);
  } catch {
    return undefined;
  }
}

/** Outlines only the function that begins at `start`, for a script that is too large to parse. */
export function outlineFunction(text: string, start: number): Outline | undefined {
  const from = Math.max(0, start - LOOK_BEHIND_CHARACTERS);
  const calls = [...text.slice(from, start).matchAll(/\.(?:then|catch|finally)\s*\(/g)].slice(-LOOK_BEHIND_CALLS);
  for (const { index } of calls.reverse()) {
    const outline = outlineExpression(text, { prefix: 'promise', start: from + index });
    if (outline?.blocks.some((block) => block.start === start)) return outline;
  }
  // A method does not parse as an expression, so the second try replaces its name with a function head.
  return (
    outlineExpression(text, { prefix: '', start, accepts: isFunction }) ??
    outlineExpression(text, { prefix: 'async function*', start: text.indexOf('(', start) })
  );
}

/** Acorn's own `parseExpressionAt` continues after a comma, into the rest of the enclosing list. */
class ExpressionParser extends Parser {
  static parseFirst(text: string): AnyNode {
    const parser = new ExpressionParser(OPTIONS, text) as unknown as { nextToken(): void; parseMaybeAssign(): AnyNode };
    parser.nextToken();
    return parser.parseMaybeAssign();
  }
}

function outlineExpression(
  text: string,
  { prefix, start, accepts }: { prefix: string; start: number; accepts?: (node: AnyNode) => boolean },
): Outline | undefined {
  try {
    const node = ExpressionParser.parseFirst(prefix + text.slice(start, start + PARSED_CHARACTERS_MAX));
    return accepts?.(node) === false ? undefined : toOutline(node, start - prefix.length);
  } catch {
    return undefined;
  }
}

/** Whether the function with this source text assigns to a variable that it does not declare, or to a property of one. */
export function assignsOutside(source: string): boolean {
  const locals = new Set<string>();
  const targets: AnyNode[] = [];
  try {
    walk(ExpressionParser.parseFirst(source), (node) => {
      if (node.type === 'AssignmentExpression') targets.push(node.left);
      if (node.type === 'UpdateExpression') targets.push(node.argument);
      const declared = node.type === 'VariableDeclarator' ? [node.id] : 'params' in node ? node.params : [];
      for (const name of declared.flatMap(listNames)) locals.add(name);
    });
  } catch {
    return false;
  }
  return targets.some((target) => isOutside(target, locals));
}

/** A property of a call's result does not count, because coverage tools insert counters such as `coverage().s[0]++`. */
function isOutside(target: AnyNode, locals: ReadonlySet<string>): boolean {
  if (target.type === 'MemberExpression') return isOutside(target.object, locals);
  if (target.type === 'CallExpression') return false;
  return target.type === 'ThisExpression' || listNames(target).some((name) => !locals.has(name));
}

/** @param offset the position of the parsed text in its script */
function toOutline(root: AnyNode, offset: number): Outline {
  const blocks: Callback[] = [];
  const callbacks: Callback[] = [];
  const ambiguousAwaits: Range[] = [];
  const failureBranches: Range[] = [];
  const loops: Range[] = [];
  walk(root, (node) => {
    if (node.type === 'CatchClause') blocks.push({ node, kind: 'catch' });
    if (node.type === 'TryStatement' && node.finalizer) blocks.push({ node: node.finalizer, kind: 'finally' });
    if (node.type === 'AwaitExpression' && hasDelegatingCallback(node.argument)) ambiguousAwaits.push(node);
    if (isLoop(node)) loops.push(node);
    failureBranches.push(...findFailureBranches(node));
    const callback = findCallback(node);
    if (callback !== undefined) callbacks.push(callback);
  });
  const inline = callbacks.filter(({ node }) => isFunction(node));
  const named = root.type === 'Program' ? findNamedCallbacks(root, callbacks) : [];
  const handlers = [...blocks, ...inline, ...named];
  const shift = ({ start, end }: Range) => ({ start: start + offset, end: end + offset });
  return {
    blocks: handlers.map((block) => toBlock(block, offset)),
    ambiguousAwaits: ambiguousAwaits.map(shift),
    failureBranches: failureBranches.map(shift),
    loops: loops.map(shift),
    ...outlineControlFlow(root, { handlers, offset }),
  };
}

/** The argument of `.catch()` or `.finally()`, the second one of `.then()`, or the method that `await using` calls. */
function findCallback(node: AnyNode): Callback | undefined {
  if (node.type === 'Property' || node.type === 'MethodDefinition')
    return toMemberName(node.key) === 'asyncDispose' ? { node: node.value, kind: 'finally' } : undefined;
  if (node.type !== 'CallExpression') return undefined;
  const method = toMemberName(node.callee);
  if (method !== 'then' && method !== 'catch' && method !== 'finally') return undefined;
  const argument = node.arguments[method === 'then' ? 1 : 0];
  return argument && { node: argument, kind: method === 'finally' ? 'finally' : 'catch' };
}

/** Whether a promise chain has a callback that leaves its work to another function, and has no frame meanwhile. */
function hasDelegatingCallback(chain: AnyNode): boolean {
  if (chain.type !== 'CallExpression' || chain.callee.type !== 'MemberExpression') return false;
  const node = findCallback(chain)?.node;
  const delegates = node?.type === 'ArrowFunctionExpression' ? node.body.type === 'CallExpression' : !isFunction(node);
  return (node !== undefined && delegates) || hasDelegatingCallback(chain.callee.object);
}

/** The functions that nothing but callbacks refers to, as in `.catch(release)`. */
function findNamedCallbacks(root: AnyNode, callbacks: readonly Callback[]): readonly Callback[] {
  const kinds = new Map<string, Kind>();
  const inCallbacks = new Set<AnyNode>();
  for (const { node, kind } of callbacks) {
    walk(node, (inner) => {
      if (inner.type !== 'Identifier') return;
      inCallbacks.add(inner);
      if (kinds.get(inner.name) !== 'catch') kinds.set(inner.name, kind);
    });
  }
  const definitions = new Map<AnyNode, { readonly name: string; readonly node: AnyNode }>();
  const exported: Range[] = [];
  walk(root, (node) => {
    if (node.type === 'ExportNamedDeclaration' || node.type === 'ExportDefaultDeclaration')
      exported.push(...listDeclared(node.declaration));
    if (node.type === 'Identifier' && !inCallbacks.has(node) && !definitions.has(node)) kinds.delete(node.name);
    if (node.type !== 'FunctionDeclaration' && node.type !== 'VariableDeclarator') return;
    const value = node.type === 'VariableDeclarator' ? node.init : node;
    if (node.id?.type === 'Identifier' && value && isFunction(value) && !exported.includes(node))
      definitions.set(node.id, { name: node.id.name, node: value });
  });
  return [...definitions].flatMap(([id, { name, node }]) => {
    const kind = kinds.get(name);
    return kind === undefined || inCallbacks.has(id) ? [] : { node, kind };
  });
}

function listDeclared(declaration: AnyNode | null | undefined): readonly AnyNode[] {
  if (declaration?.type === 'VariableDeclaration') return declaration.declarations;
  return declaration ? [declaration] : [];
}

function toBlock({ node: block, kind }: Callback, offset: number): CatchBlock {
  let throwsUntil = kind === 'finally' ? block.end : block.start;
  let awaitsUntil = block.type === 'ArrowFunctionExpression' && block.expression ? block.end : block.start;
  walk(block, (node) => {
    if (node !== block && isFunction(node)) return 'skip';
    if (node.type === 'ThrowStatement' || (node.type === 'CallExpression' && toMemberName(node.callee) === 'reject'))
      throwsUntil = Math.max(throwsUntil, node.end);
    if (node.type === 'AwaitExpression' || node.type === 'YieldExpression' || node.type === 'ReturnStatement')
      awaitsUntil = Math.max(awaitsUntil, node.end);
    return undefined;
  });
  return {
    start: block.start + offset,
    end: block.end + offset,
    throwsUntil: throwsUntil + offset,
    awaitsUntil: awaitsUntil + offset,
  };
}
