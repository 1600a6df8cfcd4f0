import { randomUUID } from 'node:crypto';
import { isNestedDeeper, NESTING_MAX } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { readJournal, type SendResult, type SignalSender, SignalStore, TaskStore } from '@reeve/task-store';
import {
  type BareRefusal,
  type Layout,
  type ReceivedSignal,
  SIGNAL_AUDIT_BACKLOG_MAX,
  SIGNALS_PENDING_MAX,
  type TaskId,
  type TaskStatus,
  VALUE_BYTES_MAX,
} from '@reeve/tasks';
import { isStepEntry } from '@reeve/tasks/journal';
import { toKeyMismatchError, toWrongKeyError } from '../encryption/signals.ts';
import { ReeveError } from '../reeve-error.ts';
import type { SignalOptions, TaskSteps } from '../results/task-handle.ts';
import { unknownTaskError } from '../results/task-result.ts';
import { invalidArgument, quoteValue, requireSignalName, requireText } from '../submit/argument-checks.ts';

const ID_LENGTH_MAX = 256;
const WAITS_QUOTED_MAX = 5;

/** Symbols, because they must survive the copy of the options, and are no options. */
const SENDER = Symbol('sender of the signal');
const REQUEST_ID = Symbol('id of the request that sends the signal');

/**
 * Marks the options of a `sendSignal()` call, or the signal of a submit, that the CLI or the console makes, for the audit log.
 *
 * @param requestId makes a repetition of the call harmless. Unlike `id`, it does not show that the signal differs from others.
 */
export function withSender<Options extends SignalOptions>(
  options: Options,
  sender: SignalSender,
  requestId?: string,
): Options {
  return { ...options, [SENDER]: sender, [REQUEST_ID]: requestId };
}

/** Returns the sender that `withSender` has set. */
export function findSender(options: SignalOptions): SignalSender | undefined {
  return (options as { readonly [SENDER]?: SignalSender })[SENDER];
}

export function findRequestId(options: SignalOptions): string | undefined {
  return (options as { readonly [REQUEST_ID]?: string })[REQUEST_ID];
}

/** Validates a signal whose payload is a stored form, and gives it an id if it has none. @throws ReeveError `invalid_argument` */
export function parseSignal(name: unknown, payload: unknown, id: unknown): ReceivedSignal & { readonly id: string } {
  requireSignalName(name);
  requireText(id, 'id');
  if (typeof id === 'string' && (id === '' || id.length > ID_LENGTH_MAX)) {
    throw invalidArgument(`The signal \`id\` must have 1 to ${ID_LENGTH_MAX} characters; got ${id.length}.`);
  }
  const copy = payload === undefined ? {} : { payload: JSON.parse(toJson(name, payload)) as unknown };
  return { name, ...copy, id: (id as string | undefined) ?? randomUUID() };
}

/** @throws ReeveError `invalid_argument` */
export function parseWait(wait: unknown): { readonly wait: string; readonly startedAt?: number } | undefined {
  if (wait === undefined) return undefined;
  if (typeof wait === 'string' && wait !== '') return { wait };
  const { name, startedAt } = Object(wait);
  if (typeof name === 'string' && name !== '' && Number.isFinite(startedAt)) return { wait: name, startedAt };
  throw invalidArgument(
    `\`wait\` must be the name of a wait, such as "send-draft", or an item of the task's \`waits\`; got ${quoteValue(wait)}.`,
  );
}

interface RefusedSignal {
  readonly taskId: TaskId;
  readonly name: string;
  readonly wait: string | undefined;
  readonly status?: TaskStatus | undefined;
}

/** Returns the error for a signal that was not sent. */
export function toRefusal(
  result: Exclude<SendResult, 'sent' | 'duplicate' | 'finished'>,
  signal: RefusedSignal,
): ReeveError {
  const { taskId, name } = signal;
  if (result === 'fan_out') {
    const advice = `Send the signal to its parts, which "reeve tasks list --parent ${taskId}" lists.`;
    const message = `Task ${taskId} is a sharded task or a broadcast, so it receives no signals.`;
    return new ReeveError({ code: 'invalid_argument', taskId, advice }, message);
  }
  if (result === 'audit_full') {
    const advice = 'Check that a master of this release is primary, then send the signal again.';
    const message = `The audit entries of ${SIGNAL_AUDIT_BACKLOG_MAX} signals are waiting for a primary, which is the limit.`;
    return new ReeveError({ code: 'signals_full', taskId, advice }, message);
  }
  if (result === 'full') {
    const advice = `Check that the task waits for the signal "${name}", or send it again later.`;
    const message = `Task ${taskId} has ${SIGNALS_PENDING_MAX} signals that it has not consumed, which is the limit.`;
    return new ReeveError({ code: 'signals_full', taskId, advice }, message);
  }
  if (result === 'steps_ended') {
    const advice = `"reeve workflows get ${taskId}" shows the state of each step.`;
    const message = `No step of workflow ${taskId} can still receive the signal "${name}".`;
    return new ReeveError({ code: 'wait_closed', taskId, advice }, message);
  }
  if (typeof result === 'string') return toAmbiguityError(result, signal);
  if ('taskKeyId' in result) return toKeyMismatchError(taskId, result.taskKeyId);
  if ('wrongKeyId' in result) return toWrongKeyError(taskId, result.wrongKeyId);
  if ('accepted' in result) {
    const steps = result.accepted.length === 0 ? 'It has no signal step.' : `Send ${quoteSome(result.accepted)}.`;
    const advice = `${steps} To signal the durable handler of a step, use the id of that step's task.`;
    const message = `No step of workflow ${taskId} waits for the signal "${name}".`;
    return new ReeveError({ code: 'invalid_argument', taskId, advice }, message);
  }
  return toWaitError(result, signal);
}

function toAmbiguityError(refusal: BareRefusal, { taskId, name }: RefusedSignal): ReeveError {
  const messages: Record<BareRefusal, string> = {
    repeated: `Task ${taskId} has already had the signal "${name}", so this one may be a duplicate.`,
    late: `No request of task ${taskId} is waiting for the signal "${name}": the last one has been answered or has ended.`,
    renewed: `A retry of task ${taskId} has replaced its request for the signal "${name}", and this one may answer the earlier request.`,
  };
  const answer =
    refusal === 'renewed'
      ? "To answer the new request, pass its item of the task's `waits` as `wait`."
      : 'To answer another request, name it in `wait`.';
  const advice = `${answer} To send a new message or event, give it an \`id\` and no \`wait\`.`;
  return new ReeveError({ code: 'wait_closed', taskId, advice }, messages[refusal]);
}

function toWaitError(
  { open, hasLostRace, isReopened }: Extract<SendResult, { open: unknown }>,
  { taskId, name, wait, status }: RefusedSignal,
): ReeveError {
  const subject = `The wait ${quoteValue(wait)} of task ${taskId}`;
  const accepted = open.find((one) => one.name === wait)?.signals;
  if (accepted !== undefined) {
    const advice = `Send ${quoteSome(accepted)}.`;
    const message = `${subject} does not accept the signal "${name}".`;
    return new ReeveError({ code: 'invalid_argument', taskId, advice }, message);
  }
  if (status !== undefined) {
    const message = `${subject} is closed, because the task has finished (${status.outcome}).`;
    return new ReeveError({ code: 'wait_closed', taskId, status }, message);
  }
  if (isReopened) {
    const advice = "Read the task's waits again, and answer the new one if it needs the same answer.";
    const message = `${subject} has ended, and another has opened under its name.`;
    return new ReeveError({ code: 'wait_closed', taskId, advice }, message);
  }
  if (hasLostRace) {
    const advice = 'To accept signals between two races, pass { keepOpen: true } to waitForSignal().';
    const message = `${subject} is closed, because it has lost a race, or the handler does not await it.`;
    return new ReeveError({ code: 'wait_closed', taskId, advice }, message);
  }
  const advice =
    open.length === 0 ? 'The task has no open wait.' : `The task waits at ${quoteSome(open.map((one) => one.name))}.`;
  const message = `${subject} is not open: it has been answered, has ended, or has not begun.`;
  return new ReeveError({ code: 'wait_closed', taskId, advice }, message);
}

function quoteSome(names: readonly string[]): string {
  const quoted = names.slice(0, WAITS_QUOTED_MAX).map((name) => quoteValue(name));
  return [...quoted, ...(names.length > quoted.length ? [`${names.length - quoted.length} more`] : [])].join(' or ');
}

function toJson(name: string, payload: unknown): string {
  const subject = `The payload of signal "${name}"`;
  const json = JSON.stringify(payload);
  if (isNestedDeeper(json, NESTING_MAX))
    throw invalidArgument(`${subject} is nested more than ${NESTING_MAX} levels deep.`);
  const bytes = Buffer.byteLength(json);
  if (bytes <= VALUE_BYTES_MAX) return json;
  const advice = 'Store the data elsewhere and send its address.';
  throw invalidArgument(`${subject} is ${bytes} bytes as JSON; the limit is ${VALUE_BYTES_MAX}.`, { advice });
}

/** Reads a task's journal and pending signals. */
export async function readSteps(
  client: Coordination,
  { layout, taskId }: { readonly layout: Layout; readonly taskId: TaskId },
  request: RequestOptions,
): Promise<TaskSteps> {
  const [[spec], journal, pending] = await Promise.all([
    new TaskStore(client, layout).readSpecs([taskId], request),
    readJournal(client, { layout, taskId }, request),
    new SignalStore(client, layout).readPending(taskId, request),
  ]);
  if (spec === undefined || spec.kind === 'missing') throw unknownTaskError(taskId);
  if (spec.kind === 'unreadable') throw spec.error;
  // Other records belong to a deleted task with the same id.
  const { submittedAt } = spec.value;
  const signals = pending.flatMap(({ record, sentAt }) => {
    if (record?.submittedAt !== submittedAt) return [];
    const { submittedAt: _, run: __, sentIn: ___, ...signal } = record;
    return [{ ...signal, sentAt }];
  });
  const stored = journal?.record.submittedAt === submittedAt ? journal.entries : [];
  // Only a replay needs the order of outcomes and the typed properties of errors.
  const entries = stored
    .filter(isStepEntry)
    .map(({ order: _, after: __, errorProperties: ___, race: ____, ...entry }) => entry);
  return { entries, signals };
}
