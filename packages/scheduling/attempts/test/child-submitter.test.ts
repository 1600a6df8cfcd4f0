import { setImmediate } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { APPLICATION_VALUES } from '@reeve/base/values';
import { newTaskId } from '@reeve/sdk';
import { toCascadeReason } from '@reeve/tasks/canceller';
import { ChildSubmitter } from '../src/handler/child-submitter.ts';

/** A submitter whose worker answers only when the test calls `reply`. */
function createSubmitter() {
  const attempt = new AbortController();
  const requests: string[] = [];
  const submitter = new ChildSubmitter(
    { signal: attempt.signal, ended: false, codec: APPLICATION_VALUES, warnOfUnawaitedSubmit() {} },
    (_, request) => {
      requests.push(request.do);
    },
  );
  const reply = (value: unknown) => submitter.onReply(requests.length, { kind: 'done', value });
  const submit = () => {
    const submitting = submitter.submit('resize');
    reply({ taskId: newTaskId(), how: 'submitted' });
    return submitting;
  };
  return { attempt, requests, submitter, reply, submit };
}

test('aborting the attempt rejects pending and later submits and waits, but still allows a cancellation', async () => {
  const { attempt, submitter, reply, submit } = createSubmitter();
  const child = await submit();
  const before = [child.result(), submitter.submit('resize')];
  const cancelling = child.cancel();
  attempt.abort();
  const outcomes = await Promise.allSettled([...before, child.result(), submitter.submit('resize')]);
  expect(outcomes).toMatchObject(outcomes.map(() => ({ reason: { code: 'aborted' } })));
  reply(undefined);
  await cancelling;
});

test('a parent learns of its own cancellation, although the cascade has reached its child first', async () => {
  const { attempt, reply, submit } = createSubmitter();
  const waiting = (await submit()).result().catch((error) => error.code);
  reply({ outcome: 'cancelled', cancellation: { reason: toCascadeReason(newTaskId()) } });
  await setImmediate();
  attempt.abort();
  expect(await waiting).toBe('aborted');
});

test('waits for one child share a request, and the signal of one wait does not end the others', async () => {
  const { requests, reply, submit } = createSubmitter();
  const child = await submit();
  const caller = new AbortController();
  const [limited, unlimited] = [child.result({ signal: caller.signal }), child.result()];
  caller.abort();
  await expect(limited).rejects.toMatchObject({ code: 'aborted' });
  reply({ outcome: 'succeeded', result: 7 });
  expect(await unlimited).toBe(7);
  expect(requests).toEqual(['submit', 'finished']);
});
