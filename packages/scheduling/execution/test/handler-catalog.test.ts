import { expect, test } from '@jest/globals';
import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import { workflowHandler } from '@reeve/tasks';
import { HandlerCatalog } from '../src/pool/handler-catalog.ts';

const OPTIONS = { '*': { concurrency: 1 } };
const attemptOf = (handler: string, payload: unknown = null) =>
  ({ work: { kind: 'handler', handler, payload } }) as AttemptSpec;

test('HandlerCatalog limits all names of the fallback handler together, also across a reload', () => {
  const catalog = new HandlerCatalog();
  catalog.replace(['own', '*'], OPTIONS);
  const running = attemptOf('a');
  catalog.count(running, 1);
  expect(['b', 'own'].map((name) => catalog.isAtLimit(attemptOf(name)))).toEqual([true, false]);
  catalog.replace(['a', '*'], OPTIONS);
  catalog.count(running, -1);
  expect(catalog.isAtLimit(attemptOf('b'))).toBe(false);
});

test('HandlerCatalog keeps workflows from the fallback handler', () => {
  const catalog = new HandlerCatalog();
  catalog.replace(['*'], OPTIONS);
  const workflow = attemptOf(workflowHandler('w'), { workflow: { steps: {} } });
  expect([catalog.has(attemptOf('a')), catalog.has(workflow)]).toEqual([true, false]);
});
