/** Finds the code that handles an error without a `catch` block: it runs under a condition, and a `throw` follows. */
import type { AnyNode } from 'acorn';
import { isFunction, listNames, type Range, toMemberName, walk } from './syntax-tree.ts';

/** Returns the branches that belong to this node itself, not those of its children. */
export function findFailureBranches(node: AnyNode): readonly Range[] {
  if (node.type === 'IfStatement') return [node.consequent, node.alternate ?? []].flat().filter(endsWithThrow);
  if (node.type === 'SwitchCase') return node.consequent.some(endsWithThrow) ? [node] : [];
  if (node.type !== 'BlockStatement') return [];
  return [...findAfterEarlyReturn(node.body), ...findTestsOfThrownValue(node.body)];
}

/** `if (!error) return; await release(); throw error;` */
function findAfterEarlyReturn(statements: readonly AnyNode[]): readonly Range[] {
  const thrown = statements.find(endsWithThrow);
  const exit = thrown && statements.findLast((one) => one.end <= thrown.start && mayReturn(one));
  return thrown && exit ? [{ start: exit.end, end: thrown.end }] : [];
}

/** `if (error) await release(); if (error) throw error;` */
function findTestsOfThrownValue(statements: readonly AnyNode[]): readonly Range[] {
  const thrown = new Set<string | undefined>();
  const branches: Range[] = [];
  for (const statement of statements.toReversed()) {
    const isIf = statement.type === 'IfStatement';
    if (isIf && thrown.size > 0 && listNames(statement.test).some((name) => thrown.has(name)))
      branches.push(statement.consequent);
    const last = toLast(isIf ? statement.consequent : statement);
    if (last?.type === 'ThrowStatement' && /^(Identifier|MemberExpression)$/.test(last.argument.type))
      thrown.add(listNames(last.argument)[0]);
  }
  return branches;
}

function toLast(statement: AnyNode): AnyNode | undefined {
  return statement.type === 'BlockStatement' ? statement.body.at(-1) : statement;
}

function endsWithThrow(statement: AnyNode): boolean {
  const last = toLast(statement);
  if (last?.type !== 'ReturnStatement') return last?.type === 'ThrowStatement';
  return last.argument?.type === 'CallExpression' && toMemberName(last.argument.callee) === 'reject';
}

function mayReturn(statement: AnyNode): boolean {
  let returns = false;
  walk(statement, (node) => {
    returns ||= node.type === 'ReturnStatement';
    return returns || isFunction(node) ? 'skip' : undefined;
  });
  return returns;
}
