import { backoffMs, measureJson } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { type SignalledSubmit, type SignalSender, submitWithSignal } from '@reeve/task-store';
import { type NewTask, SIGNAL_BYTES_MAX } from '@reeve/tasks';
import type { Session } from '../connection/session-access.ts';
import { toKeyMismatchError, toWrongKeyError } from '../encryption/signals.ts';
import { requireKnownOptions } from '../options/known-options.ts';
import { ReeveError } from '../reeve-error.ts';
import { findSender, parseSignal, toRefusal } from '../signals/signals.ts';
import { invalid, shortText } from './argument-checks.ts';
import type { ParsedSignal, PreparedTask } from './prepared-task.ts';
import type { SubmitSignal } from './task-request.ts';
import { encodeTask } from './task-writer.ts';
import { requireSignallable } from './unique-options.ts';
import { CONTENTION, type OrderedCallOptions, type Placed, toSubscription } from './unique-submitter.ts';

/** A submit waits this long for a primary to pass on the signals that the last holder has left, and then overtakes them. */
const FORWARD_WAIT_MS = 5_000;

/** @throws ReeveError `invalid_task`, `invalid_argument` */
export function parseSubmitSignal(given: SubmitSignal, task: PreparedTask): ParsedSignal {
  requireKnownOptions(given, { of: 'the signal of a submit', known: ['name', 'payload', 'id', 'by'] });
  const { taskId, spec, ifTaken } = task;
  requireSignallable(spec, ifTaken);
  const author = shortText(given.by, 'by');
  const signal = { ...parseSignal(given.name, given.payload, given.id ?? taskId), ...author };
  requireSmall('payload of the signal', measureJson(signal.payload ?? null));
  requireSmall('task', encodeTask({ taskId, spec }).data.length);
  const sender: SignalSender = findSender(given) ?? { source: 'sdk', ...author };
  return { signal, sender, isRepeatable: given.id !== undefined || task.id === 'given' };
}

/** A blob belongs to one task, and it is not known yet which task will have these values. */
function requireSmall(what: string, bytes: number): void {
  if (bytes <= SIGNAL_BYTES_MAX) return;
  const message = `The ${what} is ${bytes} bytes as JSON; in a submit with \`signal\`, the limit is ${SIGNAL_BYTES_MAX}.`;
  throw invalid(message, 'Store the data elsewhere and pass its address, or send it with sendSignal().');
}

/** Signals the holder of the task's key, or submits the task with the signal pending. */
export async function submitSignalled(
  { connection, layout }: Session,
  task: NewTask & ParsedSignal,
  options: OrderedCallOptions,
): Promise<Placed> {
  // Declared outside the retried work, so that a repetition knows where the signal may be.
  const submit = { ...task, subscription: toSubscription(task.spec.notify), tried: new Set() } as SignalledSubmit;
  let overtakeAt: number | undefined;
  const send = (client: Coordination, request: RequestOptions) => {
    overtakeAt ??= performance.now() + FORWARD_WAIT_MS;
    return submitWithSignal({ client, layout }, submit, { ...request, mayOvertake: performance.now() >= overtakeAt });
  };
  const outcome = await connection.run(async (client, _request, call) => {
    for (let tries = 1; ; tries += 1) {
      call.check();
      const tried = await (options.turn?.write({ client, call }, send) ?? send(client, call.request));
      if ('taskId' in tried) return tried;
      await call.pause(backoffMs(CONTENTION, tries, Math.random));
    }
  }, options);
  const { taskId } = outcome;
  if (outcome.kind === 'id_taken') {
    const advice = 'Omit the id, and give the signal an `id` to make the call repeatable.';
    throw new ReeveError(
      { code: 'task_exists', taskId, advice },
      `Task ${taskId} already exists, and cannot receive the signal.`,
    );
  }
  if (outcome.kind === 'key_required') throw toKeyMismatchError(taskId, outcome.keyId);
  if (outcome.kind === 'wrong_key') throw toWrongKeyError(taskId, outcome.keyId);
  if (outcome.kind !== 'sent') throw toRefusal(outcome.kind, { taskId, name: task.signal.name, wait: undefined });
  if (taskId === task.taskId)
    return { taskId, how: outcome.submittedAt === task.spec.submittedAt ? 'submitted' : 'found' };
  return { taskId, how: 'joined' };
}
