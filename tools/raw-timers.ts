import { callArguments, children, descendants, isNode, type Node, nameOf } from './syntax.ts';

const TIMERS = new Set(['setTimeout', 'setInterval']);
const NODE_TIMERS = /^(node:)?timers(\/promises)?$/;
/** The modules whose timers support any delay. */
const OUR_TIMERS = new Set(['@reeve/base/timers', './timers.ts']);

/** Finds uses of Node's own timers, which fire at once for delays over 24.8 days. */
export function rawTimers(module: Node): Node[] {
  const imports = [...children(module)].filter(({ type }) => type === 'ImportDeclaration');
  const ours = new Set(imports.filter((node) => OUR_TIMERS.has(nameOf(node.source) ?? '')).flatMap(importedNames));
  const imported = imports.filter((node) => NODE_TIMERS.test(nameOf(node.source) ?? '') && hasTimer(node));
  const isRaw = (name: string) => TIMERS.has(name) && !ours.has(name);
  const calls = descendants(module).filter(({ type }) => type === 'CallExpression');
  return [
    ...imported,
    ...calls.filter((call) => [call.callee, ...callArguments(call)].some((one) => isTimer(one, isRaw))),
  ];
}

function hasTimer(declaration: Node): boolean {
  return importedNames(declaration).some((name) => TIMERS.has(name));
}

/** The original names of the imports. */
function importedNames({ specifiers }: Node): string[] {
  return (specifiers as Node[]).flatMap(({ imported, local }) => nameOf(imported) ?? nameOf(local) ?? []);
}

function isTimer(value: unknown, isRaw: (name: string) => boolean): boolean {
  if (!isNode(value)) return false;
  if (value.type === 'Identifier') return isRaw(nameOf(value) ?? '');
  if (value.type !== 'MemberExpression') return false;
  const [object, property] = [nameOf(value.object), nameOf(value.property) ?? ''];
  return (object === 'globalThis' && TIMERS.has(property)) || (object === 'AbortSignal' && property === 'timeout');
}
