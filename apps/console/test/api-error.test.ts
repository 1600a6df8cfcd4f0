import { expect, test } from '@jest/globals';
import { ReeveError, type ReeveErrorCode, type ReeveFacts } from '@reeve/sdk';
import { toProblemDetails } from '../src/api/api-error.ts';
import { toChildAuthorizer } from '../src/remote-workers/authorize-child.ts';

test.each<[ReeveErrorCode, number]>([
  ['namespace_full', 409],
  ['queue_full', 503],
  ['namespace_unknown', 404],
  ['aborted', 499],
])('%s maps to status %i', (code, status) => {
  expect(toProblemDetails(new ReeveError({ code }, 'why'))).toMatchObject({ code, status, detail: 'why' });
});

test('an unexpected error does not reveal its message', () => {
  expect(toProblemDetails(new Error('secret'))).toMatchObject({
    status: 500,
    detail: expect.not.stringContaining('secret'),
  });
});

test.each<[ReeveFacts, string]>([
  [{ code: 'unreachable', connect: 'zk.internal:2181', advice: 'Cannot resolve "zk.internal".' }, 'zk.internal:2181'],
  [{ code: 'deadline_exceeded' }, 'Timed out after 5 ms: no response from zk.internal:2181'],
  [{ code: 'refused', reason: 'auth_failed' }, 'Authentication with the coordinator at zk.internal:2181 failed'],
  [{ code: 'blob_store_unavailable' }, 'The blob store is unavailable: http://history.internal:7181: s3.internal'],
])('toProblemDetails() names no internal address for %j', (facts, message) => {
  const problem = toProblemDetails(new ReeveError(facts, message));
  expect(problem.code).toBe(facts.code);
  expect(JSON.stringify(problem)).not.toContain('.internal');
});

test('toProblemDetails() keeps the task id and the advice of a submit that has timed out', () => {
  const facts = { code: 'deadline_exceeded', taskId: 'id' as never, advice: 'Submit it with that id.' } as const;
  expect(toProblemDetails(new ReeveError(facts, 'no response from zk.internal'))).toMatchObject(facts);
});

test("toChildAuthorizer() does not tell an HTTP worker the coordinators' address", async () => {
  const error = new ReeveError({ code: 'unreachable', connect: 'zk.internal' }, 'Cannot reach zk.internal.');
  const state = { reeve: { task: () => ({ describe: () => Promise.reject(error) }) } };
  const caller = { rights: { submit: 'all' }, queues: ['mail'] };
  const refusal = await toChildAuthorizer({ state, caller } as never)({ joined: 'id' } as never);
  expect(refusal).toMatchObject({ facts: { code: 'unreachable' } });
  expect(JSON.stringify(refusal)).not.toContain('.internal');
});
