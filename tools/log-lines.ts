import { callArguments, descendants, isNode, type Node, nameOf } from './syntax.ts';

const EVENT_NAME = /^[a-z][a-z0-9]*(_[a-z0-9]+)*$/;
const LEVELS = ['info', 'warn', 'error'] as const;

/** A call such as `logger.warn({ event: 'disk_full', … }, '…')`. */
export type LogLine = {
  readonly call: Node;
  readonly level: (typeof LEVELS)[number];
  /** The events that the call may log; `undefined` when it has no valid event. */
  readonly events: readonly string[] | undefined;
};

/** Finds the info, warn and error log calls of a module. */
export function logLines(module: Node): LogLine[] {
  return descendants(module).flatMap((node) => (node.type === 'CallExpression' && lineOf(node)) || []);
}

function lineOf(call: Node): LogLine | undefined {
  const [{ callee }, given] = [call, callArguments(call)];
  if (!isNode(callee) || callee.type !== 'MemberExpression' || nameOf(callee.object) === 'console') return undefined;
  const level = LEVELS.find((name) => name === nameOf(callee.property));
  if (level === undefined || given.length !== 2) return undefined;
  return { call, level, events: eventsOf(given[0]) };
}

function eventsOf(facts: unknown): string[] | undefined {
  if (!isNode(facts) || facts.type !== 'ObjectExpression') return undefined;
  const event = (facts.properties as unknown[]).find(
    (property) => isNode(property) && nameOf(property.key) === 'event',
  );
  return isNode(event) ? namesIn(event.value) : undefined;
}

/** An event is a literal, a choice between literals, or `facts.event` of a forwarded log line. */
function namesIn(value: unknown): string[] | undefined {
  if (!isNode(value)) return undefined;
  if (value.type === 'MemberExpression') return nameOf(value.property) === 'event' ? [] : undefined;
  if (value.type === 'ConditionalExpression') {
    const [first, second] = [namesIn(value.consequent), namesIn(value.alternate)];
    return first === undefined || second === undefined ? undefined : [...first, ...second];
  }
  const name = value.type === 'StringLiteral' ? nameOf(value) : undefined;
  return name !== undefined && EVENT_NAME.test(name) ? [name] : undefined;
}
