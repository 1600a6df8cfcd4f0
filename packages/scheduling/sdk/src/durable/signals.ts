import { randomUUID } from 'node:crypto';
import { isNestedDeeper, messageOf, NESTING_MAX } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { readJournal, type SignalSender, SignalStore, TaskStore } from '@reeve/task-store';
import {
  isSignalName,
  type Layout,
  type ReceivedSignal,
  SIGNAL_NAME_RULE,
  type TaskId,
  VALUE_BYTES_MAX,
} from '@reeve/tasks';
import { findCleanUpEntries, isStepEntry } from '@reeve/tasks/journal';
import type { SignalOptions, TaskSteps } from '../results/task-handle.ts';
import { unknownTaskError } from '../results/task-result.ts';
import { invalidArgument, quoteValue, requireText } from '../submit/argument-checks.ts';

const ID_LENGTH_MAX = 256;

const senders = new WeakMap<SignalOptions, SignalSender>();

/** Marks the options of a `sendSignal()` call that the CLI or the console makes, for the audit log. */
export function withSender(options: SignalOptions, sender: SignalSender): SignalOptions {
  senders.set(options, sender);
  return options;
}

/** Returns the sender that `withSender` has set. */
export function findSender(options: SignalOptions): SignalSender | undefined {
  return senders.get(options);
}

/** Validates a signal, and gives it an id if it has none. @throws ReeveError `invalid_argument` */
export function parseSignal(name: unknown, payload: unknown, id: unknown): ReceivedSignal & { readonly id: string } {
  if (!isSignalName(name)) {
    throw invalidArgument(`Invalid signal name ${quoteValue(name)}: expected ${SIGNAL_NAME_RULE}, such as "approve".`);
  }
  requireText(id, 'id');
  if (typeof id === 'string' && (id === '' || id.length > ID_LENGTH_MAX)) {
    throw invalidArgument(`The signal \`id\` must have 1 to ${ID_LENGTH_MAX} characters; got ${id.length}.`);
  }
  const copy = payload === undefined ? {} : { payload: JSON.parse(toJson(name, payload)) as unknown };
  return { name, ...copy, id: (id as string | undefined) ?? randomUUID() };
}

function toJson(name: string, payload: unknown): string {
  const subject = `The payload of signal "${name}"`;
  let json: string | undefined;
  try {
    json = JSON.stringify(payload);
  } catch (error) {
    throw invalidArgument(`${subject} is not JSON-serializable: ${messageOf(error)}`);
  }
  if (json === undefined) throw invalidArgument(`${subject} must be JSON-serializable; got a ${typeof payload}.`);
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
    const { submittedAt: _, ...signal } = record;
    return [{ ...signal, sentAt }];
  });
  const stored = journal?.record.submittedAt === submittedAt ? journal.entries : [];
  const cleanUp = new Set(findCleanUpEntries(stored).map(({ name }) => name));
  // Only a replay needs the order of outcomes and the typed properties of errors.
  const entries = stored
    .filter(isStepEntry)
    .map(({ order: _, errorProperties: __, ...entry }) =>
      cleanUp.has(entry.name) ? { ...entry, cleanUp: true as const } : entry,
    );
  return { entries, signals };
}
