import { isBuiltin } from 'node:module';
import { logLines } from './log-lines.ts';
import { rawTimers } from './raw-timers.ts';
import { callArguments, descendants, findLine, isNode, type Node, nameOf, parse } from './syntax.ts';

export interface SourceFile {
  /** Relative to the repository root, with forward slashes. */
  readonly path: string;
  readonly text: string;
  /** Core code is deterministic; shell code does I/O. */
  readonly kind: 'core' | 'shell';
}

type Rule =
  | 'boolean-parameter'
  | 'bare-error'
  | 'impure-core'
  | 'log-event'
  | 'raw-timer'
  | 'type-import'
  | 'undocumented-export';

export interface Violation {
  readonly rule: Rule;
  readonly path: string;
  readonly line: number;
  readonly message: string;
}

type Finding = readonly [rule: Rule, node: Node, message: string];

/** These files implement what the rules tell other code to use. */
const TIMERS_FILE = 'packages/foundation/base/src/async/timers.ts';
const ASSERT_FILE = 'packages/foundation/base/src/assert.ts';
/** Needs timers that a test runner cannot fake, and limits their delays itself. */
const VIRTUAL_TIME_FILE = 'apps/library/src/testing/virtual-time.ts';

const PURE_PACKAGES = new Set(
  [
    'base',
    'base/fingerprint',
    'base/values',
    'wire',
    'tree',
    'zab',
    'replica',
    'tasks',
    'tasks/journal',
    'run-log',
    'scheduler',
  ].map((name) => `@reeve/${name}`),
);
const PARAMETER_OWNERS = new Set([
  'FunctionDeclaration',
  'FunctionExpression',
  'ArrowFunctionExpression',
  'ClassMethod',
  'PrivateMethod',
  'Constructor',
  'MethodProperty',
  'SetterProperty',
  'TsMethodSignature',
  'TsFunctionType',
  'TsConstructorType',
  'TsCallSignatureDeclaration',
]);
const IMPURE_OBJECTS = new Set(['process', 'console', 'performance', 'crypto', 'globalThis']);
const IMPURE_CALLS = new Set([
  'setTimeout',
  'setInterval',
  'setImmediate',
  'clearTimeout',
  'clearInterval',
  'clearImmediate',
  'queueMicrotask',
  'fetch',
  'require',
]);

/** Applies the project rules that Biome does not have. */
export function checkFile(file: SourceFile): Violation[] {
  const tree = parse(file.text);
  const findings = [
    ...checkLogEvents(tree),
    ...checkTimers(file, tree),
    ...descendants(tree).flatMap((node) => [...checkNode(file, node)]),
  ];
  return findings.map(([rule, node, message]) => ({ rule, path: file.path, line: findLine(file.text, node), message }));
}

function* checkLogEvents(tree: Node): Generator<Finding> {
  for (const { call, level, events } of logLines(tree)) {
    if (events === undefined) yield ['log-event', call, `add an event name: .${level}({ event: 'disk_full' }, '…')`];
  }
}

/** The purity rule covers core code, and a browser has only its own timers. */
function* checkTimers({ kind, path }: SourceFile, tree: Node): Generator<Finding> {
  if (kind === 'core' || [TIMERS_FILE, VIRTUAL_TIME_FILE].includes(path) || path.startsWith('apps/console-web/'))
    return;
  for (const node of rawTimers(tree)) {
    yield ['raw-timer', node, 'a Node timer fires at once for delays over 24.8 days: use @reeve/base/timers'];
  }
}

function* checkNode(file: SourceFile, node: Node): Generator<Finding> {
  if (PARAMETER_OWNERS.has(node.type)) yield* checkParameters(node);
  if (file.path !== ASSERT_FILE && throwsPlainError(node)) {
    yield ['bare-error', node, 'a plain Error has no code: throw a CodedError, or assert with invariant()'];
  }
  if (importsSchedulerValue(file, node))
    yield ['type-import', node, 'the store may import only types from the scheduler'];
  const impurity = file.kind === 'core' ? findImpurity(node) : undefined;
  if (impurity !== undefined) {
    yield ['impure-core', node, `${impurity} in a pure package: pass time, randomness and I/O results as arguments`];
  }
}

function* checkParameters(node: Node): Generator<Finding> {
  const params = listParameters(node);
  for (const param of params) {
    const name = booleanParameter(param);
    // A sole parameter named `value` is data, not a mode switch.
    if (name === undefined || (name === 'value' && params.length === 1)) continue;
    yield ['boolean-parameter', param, `${name} is a positional boolean parameter: use an options object`];
  }
}

function importsSchedulerValue({ path }: SourceFile, node: Node): boolean {
  const isValueImport = node.type === 'ImportDeclaration' && node.typeOnly !== true;
  return isValueImport && path.includes('/task-store/src/') && nameOf(node.source) === '@reeve/scheduler';
}

function throwsPlainError(node: Node): boolean {
  if (node.type === 'ThrowStatement') return isPlainError(node.argument);
  return node.type === 'CallExpression' && isReject(node) && callArguments(node).some(isPlainError);
}

/** The parser nests the parameters of a method, and gives a setter one parameter instead of a list. */
function listParameters(node: Node): Node[] {
  const inner = node.function as { params?: unknown } | undefined;
  const params = node.params ?? inner?.params ?? [node.param];
  return Array.isArray(params) ? params.filter(isNode) : [];
}

/** The name of a parameter that takes a boolean, by annotation or by default value. */
function booleanParameter(param: Node): string | undefined {
  if (param.type === 'Parameter' && isNode(param.pat)) return booleanParameter(param.pat);
  if (param.type === 'TsParameterProperty' && isNode(param.param)) return booleanParameter(param.param);
  if (param.type === 'AssignmentPattern' && isNode(param.left)) {
    const right = param.right;
    const defaulted = isNode(right) && right.type === 'BooleanLiteral' ? nameOf(param.left) : undefined;
    return booleanParameter(param.left) ?? defaulted;
  }
  const annotation = param.typeAnnotation;
  if (!isNode(annotation) || !isNode(annotation.typeAnnotation)) return undefined;
  return isBooleanType(annotation.typeAnnotation) ? (nameOf(param) ?? 'destructured') : undefined;
}

function isBooleanType(type: Node): boolean {
  if (type.type === 'TsKeywordType') return type.kind === 'boolean';
  if (type.type === 'TsLiteralType') return isNode(type.literal) && type.literal.type === 'BooleanLiteral';
  if (type.type === 'TsParenthesizedType') return isNode(type.typeAnnotation) && isBooleanType(type.typeAnnotation);
  if (type.type !== 'TsUnionType' || !Array.isArray(type.types)) return false;
  return type.types.filter(isNode).some(isBooleanType);
}

function isPlainError(value: unknown): boolean {
  if (!isNode(value)) return false;
  return (value.type === 'NewExpression' || value.type === 'CallExpression') && nameOf(value.callee) === 'Error';
}

function isReject(call: Node): boolean {
  const callee = call.callee;
  if (!isNode(callee)) return false;
  return nameOf(callee) === 'reject' || (callee.type === 'MemberExpression' && nameOf(callee.property) === 'reject');
}

/** Names the construct that pure code may not use, if the node is one. */
function findImpurity(node: Node): string | undefined {
  if (node.async === true || (node.function as { async?: boolean } | undefined)?.async === true) return 'async';
  switch (node.type) {
    case 'ImportDeclaration':
    case 'ExportNamedDeclaration':
    case 'ExportAllDeclaration': {
      const from = nameOf(node.source);
      if (from === undefined || isBuiltin(from)) return from;
      // Types of an I/O package are allowed; its values are not.
      const isShell = from.startsWith('@reeve/') && !PURE_PACKAGES.has(from);
      return isShell && node.typeOnly !== true ? from : undefined;
    }
    case 'MemberExpression':
      return impureMember(node);
    case 'NewExpression':
      return nameOf(node.callee) === 'Date' && callArguments(node).length === 0 ? 'new Date()' : undefined;
    case 'CallExpression': {
      const callee = node.callee;
      if (!isNode(callee)) return undefined;
      if (callee.type === 'Import') return 'import()';
      const name = callee.type === 'Identifier' ? nameOf(callee) : undefined;
      if (name === 'Date') return 'Date()';
      return name !== undefined && IMPURE_CALLS.has(name) ? name : undefined;
    }
    default:
      return undefined;
  }
}

function impureMember(node: Node): string | undefined {
  const object = isNode(node.object) && node.object.type === 'Identifier' ? nameOf(node.object) : undefined;
  const property = nameOf(node.property);
  if (object === undefined) return undefined;
  if (IMPURE_OBJECTS.has(object)) return object;
  if (object === 'Date' && property === 'now') return 'Date.now';
  if (object === 'Math' && property === 'random') return 'Math.random';
  return undefined;
}
