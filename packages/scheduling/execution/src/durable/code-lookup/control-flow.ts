/** Finds the parts of a script that a function can skip, and those that it runs only on its way out. */
import type { AnyNode } from 'acorn';
import { findFixedBranches, findIterated } from './fixed-branches.ts';
import { contains, isFunction, listNames, type Range, toMemberName, walk } from './syntax-tree.ts';

export interface ControlFlow {
  /** Conditional code, loop bodies, and the code behind an early `return`, `break` or `continue`. Outer ones first. */
  readonly branches: readonly (Range & { readonly isFixed: boolean })[];
  /** `finally` blocks, and conditional code that can only end with a `throw`. */
  readonly unwinding: readonly Range[];
  /** The bodies of loops, outer ones first. Each is also a branch. */
  readonly turns: readonly Turn[];
  /** Loops, and calls such as `map()`. */
  readonly repetitions: readonly Range[];
  /** Outer ones first. */
  readonly functions: readonly Range[];
}

interface Turn extends Range {
  /** The outcome of a call before this offset may end the loop: an exit follows, or an assignment that its next turn tests. */
  readonly decidesUntil: number;
}

interface ParsedText {
  /** Its `catch` and `finally` blocks, and the callbacks that stand for them. */
  readonly handlers: readonly { readonly node: AnyNode; readonly kind: 'catch' | 'finally' }[];
  /** Its position in the script. */
  readonly offset: number;
}

interface Exit {
  readonly node: AnyNode;
  /** The function, loop or labelled statement that it leaves. */
  readonly target: AnyNode;
  /** No success takes such an exit. */
  readonly isInCatch: boolean;
}

type Loop = Extract<AnyNode, { type: `${'For' | 'ForIn' | 'ForOf' | 'While' | 'DoWhile'}Statement` }>;
type ShortCircuit = Extract<AnyNode, { type: 'LogicalExpression' | 'AssignmentExpression' }>;

/** Leaves out those that only count, such as `+=`. */
const DECIDING_ASSIGNMENTS: ReadonlySet<string> = new Set(['=', '??=', '||=', '&&=']);

export function isLoop(node: AnyNode): node is Loop {
  return /^(For|While|DoWhile)/.test(node.type);
}

export function outlineControlFlow(root: AnyNode, { handlers, offset }: ParsedText): ControlFlow {
  const conditional = handlers.flatMap(({ node, kind }) => (kind === 'catch' ? toBody(node) : []));
  const finalizers = handlers.flatMap(({ node, kind }) => (kind === 'finally' ? node : []));
  const loops: Loop[] = [];
  const functions: Range[] = [];
  const exits: Exit[] = [];
  const ancestors: AnyNode[] = [];
  walk(root, (node) => {
    ancestors.length = ancestors.findLastIndex((outer) => contains(outer, node.start)) + 1;
    conditional.push(...listConditionalParts(node));
    if (isLoop(node)) loops.push(node);
    if (isFunction(node)) functions.push(node);
    const exit = toExit(node, ancestors);
    if (exit !== undefined) exits.push(exit);
    ancestors.push(node);
  });
  const skipping = exits.filter(({ isInCatch }) => !isInCatch);
  const skipped = skipping.map(({ node, target }) => ({ start: node.end, end: target.end }));
  const bodies = new Set(exits.flatMap(({ target }) => ('params' in target ? target.body : [])));
  const deadEnds = [...conditional, ...bodies].filter(endsWithThrow).map((block) => toDeadEnd(block, exits));
  const fixed = new Set<Range>(findFixedBranches(root));
  const shift = ({ start, end }: Range) => ({ start: start + offset, end: end + offset });
  return {
    branches: [...conditional, ...skipped]
      .sort((a, b) => a.start - b.start || b.end - a.end)
      .map((range) => ({ ...shift(range), isFixed: fixed.has(range) })),
    unwinding: [...finalizers, ...deadEnds].map(shift),
    repetitions: [...loops, ...conditional.filter(findIterated)].map(shift),
    functions: functions.map(shift),
    turns: loops.map((loop) => ({ ...shift(loop.body), decidesUntil: findLastDecision(loop, skipping) + offset })),
  };
}

function listConditionalParts(node: AnyNode): readonly AnyNode[] {
  if (node.type === 'IfStatement' || node.type === 'ConditionalExpression')
    return node.alternate ? [node.consequent, node.alternate] : [node.consequent];
  if (isShortCircuit(node)) return [node.right];
  if (node.type === 'SwitchStatement') return node.cases;
  if (isLoop(node)) return [node.body];
  return findIterated(node) === undefined ? [] : [node];
}

function toBody(node: AnyNode): AnyNode {
  return node.type === 'CatchClause' || 'params' in node ? node.body : node;
}

function toExit(node: AnyNode, ancestors: readonly AnyNode[]): Exit | undefined {
  const isJump = node.type === 'BreakStatement' || node.type === 'ContinueStatement';
  if (!isJump && (node.type !== 'ReturnStatement' || endsWithThrow(node))) return undefined;
  const depth = ancestors.findLastIndex((outer) => {
    if (!isJump) return isFunction(outer);
    if (node.label) return outer.type === 'LabeledStatement' && outer.label.name === node.label.name;
    return isLoop(outer) || (node.type === 'BreakStatement' && outer.type === 'SwitchStatement');
  });
  const target = ancestors[depth];
  return target && { node, target, isInCatch: ancestors.slice(depth).some(({ type }) => type === 'CatchClause') };
}

/** The statements that leave the block. */
function listExits(block: Range, exits: readonly Exit[]): readonly AnyNode[] {
  return exits
    .filter(({ node, target }) => contains(block, node.start) && target.start < block.start)
    .map(({ node }) => node);
}

/** The part of a block that follows its last statement with another way out. */
function toDeadEnd(block: AnyNode, exits: readonly Exit[]): Range {
  const last = listExits(block, exits).at(-1);
  const statements = block.type === 'BlockStatement' ? block.body : [];
  return { start: statements.find((one) => last && contains(one, last.start))?.end ?? block.start, end: block.end };
}

function endsWithThrow(node: AnyNode | null | undefined): boolean {
  if (node?.type === 'BlockStatement') return endsWithThrow(node.body.at(-1));
  if (node?.type === 'ReturnStatement') return endsWithThrow(node.argument);
  return node?.type === 'ThrowStatement' || (node?.type === 'CallExpression' && toMemberName(node.callee) === 'reject');
}

function findLastDecision(loop: Loop, exits: readonly Exit[]): number {
  const decisions = listExits(loop.body, exits).filter((node) => node.type !== 'ContinueStatement' || node.label);
  const tested = new Set<string>();
  walk(loop, (node) => {
    const test = findTest(node);
    if (test) for (const name of listNames(test)) tested.add(name);
    const isAssignment = node.type === 'AssignmentExpression' && DECIDING_ASSIGNMENTS.has(node.operator);
    if (isAssignment && listNames(node.left).some((name) => tested.has(name))) decisions.push(node);
  });
  return Math.max(loop.start, ...decisions.map(({ end }) => end));
}

function findTest(node: AnyNode): AnyNode | null | undefined {
  if ('test' in node) return node.test;
  return isShortCircuit(node) ? node.left : undefined;
}

function isShortCircuit(node: AnyNode): node is ShortCircuit {
  return 'operator' in node && /^[?|&]{2}/.test(node.operator);
}
