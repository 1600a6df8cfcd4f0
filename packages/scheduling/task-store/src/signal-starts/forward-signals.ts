import { randomBytes } from 'node:crypto';
import type { TransactionPart } from '@reeve/client';
import { isStartSignal, newTaskId, readSignalPosition, TASK_ID_RANDOM_BYTES, type TaskId } from '@reeve/tasks';
import { addBucket } from '../journals/journal-folders.ts';
import { readKeys } from '../keys/key-holders.ts';
import { measureParts } from '../multi-write.ts';
import type { TimedTarget } from '../primary/primary-store.ts';
import { existAll, readZnodes } from '../reads/read-records.ts';
import {
  decodeStartSignal,
  hasReceipt,
  isReceiving,
  type Mailbox,
  planJoin,
  planStart,
  readMailbox,
  type SignalledTask,
} from './start-signals.ts';

const WRITE_BYTES_MAX = 768 * 1024;

interface LeftSignal {
  readonly path: string;
  readonly task: SignalledTask;
}

/**
 * Repeats the submits whose signals a finished task has not received, in their order. One transaction moves the signals to the
 * holder of the key, or starts the task of the first. Call it again until it returns `done`.
 */
export async function forwardSignals(target: TimedTarget, from: TaskId): Promise<'done' | 'more'> {
  const { client, layout, store } = target;
  const [isFinished, exists] = await existAll(client, [layout.status(from), layout.task(from)]);
  // A manual retry receives them.
  if (exists && !isFinished) return 'done';
  const mailbox = await readMailbox(target, from);
  const left = await readLeftSignals(target, mailbox);
  const [first] = left;
  if (first === undefined) return 'done';
  const { recipient, parts, rest } = await planRecipient(target, first, left);
  if (recipient.taskId === from) return 'done';
  // A submit that still takes it for the holder may add a signal, which those to the next holder must not overtake.
  parts.unshift({ op: 'check', path: layout.signalsOf(from), version: mailbox.version ?? 0 });
  if (isFinished) parts.unshift({ op: 'check', path: layout.status(from) });
  for (const [at, { path, task }] of rest.entries()) {
    const join = hasReceipt(recipient, task.signal)
      ? []
      : planJoin(layout, task, { holder: recipient, position: at + 1 });
    const move: TransactionPart[] = [{ op: 'delete', path }, ...join];
    if (at > 0 && measureParts(client, [...parts, ...move]) > WRITE_BYTES_MAX) break;
    parts.push(...move);
  }
  await store.write({ items: [parts], toParts: (own) => own });
  return 'more';
}

/** Returns the task that gets the signals, the operations that prepare it, and the signals that those do not cover. */
async function planRecipient(
  target: TimedTarget,
  first: LeftSignal,
  left: readonly LeftSignal[],
): Promise<{ recipient: Mailbox; parts: TransactionPart[]; rest: readonly LeftSignal[] }> {
  const { client, layout, now } = target;
  const { hash } = first.task.spec.unique;
  const found = (await readKeys(client, { layout, hashes: [hash] })).get(hash);
  const holder = isReceiving(found) ? await readMailbox(target, found.taskId) : undefined;
  if (found !== undefined && holder?.submittedAt !== undefined) {
    const parts: TransactionPart[] = [
      { op: 'check', path: layout.unique(hash), version: found.version },
      { op: 'check', path: layout.task(holder.taskId) },
    ];
    if (holder.version === undefined) {
      await addBucket(client, layout.signals, holder.taskId);
      parts.push({ op: 'create', path: layout.signalsOf(holder.taskId), data: null });
    }
    return { recipient: holder, parts, rest: left };
  }
  const submittedAt = Math.round(now());
  let mailbox = await readMailbox(target, first.task.taskId);
  if (mailbox.submittedAt !== undefined || mailbox.version !== undefined)
    mailbox = await readMailbox(target, newTaskId(submittedAt, randomBytes(TASK_ID_RANDOM_BYTES)));
  const { taskId } = mailbox;
  const { notBefore } = first.task.spec;
  // The delay counts from the submit.
  const spec = { ...first.task.spec, submittedAt, notBefore: notBefore > submittedAt ? notBefore : 0 };
  await addBucket(client, layout.signals, taskId);
  const parts = [...planStart(layout, { ...first.task, taskId, spec }, { found, mailbox })];
  parts.push({ op: 'delete', path: first.path });
  return { recipient: { ...mailbox, submittedAt }, parts, rest: left.slice(1) };
}

/** Returns the start signals of a task, oldest first. Deletes those that cannot be read, which would keep it for ever. */
async function readLeftSignals(target: TimedTarget, { taskId, names }: Mailbox): Promise<readonly LeftSignal[]> {
  const { client, layout, store } = target;
  const paths = names.filter(isStartSignal).map((name) => `${layout.signalsOf(taskId)}/${name}`);
  const signals = (await readZnodes(client, paths))
    .map(({ path, data, stat }) => ({ path, czxid: stat.czxid, task: decodeStartSignal(data) }))
    .sort((a, b) => a.czxid - b.czxid || readSignalPosition(a.path) - readSignalPosition(b.path));
  const invalid = signals.filter(({ task }) => task === undefined);
  await store.write({ items: invalid, toParts: ({ path }) => [{ op: 'delete', path }] });
  return signals.flatMap(({ path, task }) => (task === undefined ? [] : { path, task }));
}
