/*
 * A start signal is one that a submit has sent to the holder of its key. It carries the task that the submit would have
 * started, so that the primary can start that task if the holder finishes without receiving the signal.
 */

import { isRecord, tryParseJson } from '@reeve/base';
import type { RequestOptions, TransactionPart } from '@reeve/client';
import {
  buildClaimedSpec,
  buildClaimParts,
  decodeRecord,
  decodeSpec,
  encodeRecord,
  encodeSpec,
  type FoundKey,
  findValue,
  isAbandoned,
  isHolding,
  isTaskId,
  type Layout,
  type NewTask,
  newTaskParts,
  type ReceivedSignal,
  RecordError,
  type TaskId,
  type TaskSpec,
  toStartSuffix,
  type UniqueKey,
} from '@reeve/tasks';
import { readFolder } from '../journals/journal-folders.ts';
import { readSpecOutlines } from '../reads/read-pages.ts';
import type { Target } from '../target.ts';
import { specBytes } from '../tasks/spec-bytes.ts';
import { toReceiptName } from '../waits/signal-store.ts';

/** Names the task that held the key before. It has the receipts of earlier signals. */
const PREDECESSOR_PREFIX = '~after-';

/** A submit with a signal. */
export interface SignalledTask extends NewTask {
  readonly spec: TaskSpec & { readonly unique: UniqueKey };
  readonly signal: ReceivedSignal & { readonly id: string };
}

/** A task and its signals, as they were read. */
export interface Mailbox {
  readonly taskId: TaskId;
  /** Undefined if the task does not exist. */
  readonly submittedAt: number | undefined;
  readonly encryptionKeyId?: string | undefined;
  readonly encryptionKeyCheck?: string | undefined;
  /** Of its folder of signals. Undefined if it has none. */
  readonly version: number | undefined;
  readonly names: readonly string[];
}

export async function readMailbox(
  { client, layout }: Target,
  taskId: TaskId,
  options?: RequestOptions,
): Promise<Mailbox> {
  const [[task], { znode, children = [] }] = await Promise.all([
    readSpecOutlines({ client, layout }, [taskId], options),
    readFolder(client, layout.signalsOf(taskId), options),
  ]);
  const spec = findValue(task);
  return {
    taskId,
    submittedAt: spec?.submittedAt,
    encryptionKeyId: spec?.encryptionKeyId,
    encryptionKeyCheck: spec?.encryptionKeyCheck,
    version: znode?.stat.version,
    names: children,
  };
}

export function hasReceipt({ submittedAt, names }: Mailbox, { name, id }: SignalledTask['signal']): boolean {
  return submittedAt !== undefined && names.includes(toReceiptName([submittedAt, name, id]));
}

export function findPredecessor({ names }: Mailbox): TaskId | undefined {
  const taskId = names.find((name) => name.startsWith(PREDECESSOR_PREFIX))?.slice(PREDECESSOR_PREFIX.length);
  return taskId !== undefined && isTaskId(taskId) ? taskId : undefined;
}

/** Whether the holder may still receive a signal. The throttle of a finished one does not keep a signal from starting a task. */
export function isReceiving(found: FoundKey | undefined): found is FoundKey {
  return found !== undefined && isHolding(found) && !isAbandoned(found);
}

/** Creates a task with its signal pending. That signal starts no further task, so a handler that ignores it cannot loop. */
export function planStart(
  layout: Layout,
  task: SignalledTask,
  { found, mailbox }: { readonly found: FoundKey | undefined; readonly mailbox: Mailbox },
): readonly TransactionPart[] {
  const { taskId, spec, signal } = task;
  const claim = { taskId, spec, found };
  const { id, ...record } = signal;
  const folder = layout.signalsOf(taskId);
  const receipt = toReceiptName([spec.submittedAt, signal.name, id]);
  const empty = [
    ...(mailbox.version === undefined ? [folder] : []),
    `${folder}/${receipt}`,
    ...(found === undefined || findPredecessor(mailbox) ? [] : [`${folder}/${PREDECESSOR_PREFIX}${found.taskId}`]),
  ];
  const data = encodeRecord('signal', { ...record, submittedAt: spec.submittedAt });
  return [
    ...buildClaimParts(layout, claim),
    ...newTaskParts(layout, claim, specBytes(taskId, buildClaimedSpec(claim))),
    ...empty.map((path) => ({ op: 'create' as const, path, data: null })),
    { op: 'create', path: `${folder}/${signal.name}${receipt}`, data },
  ];
}

/** Adds a start signal to the existing folder of a task. @param position its place among the signals of the transaction */
export function planJoin(
  layout: Layout,
  { taskId, spec, signal: { id, ...signal } }: SignalledTask,
  { holder, position }: { readonly holder: Pick<Mailbox, 'taskId' | 'submittedAt'>; readonly position: number },
): readonly TransactionPart[] {
  const { submittedAt = 0 } = holder;
  const folder = layout.signalsOf(holder.taskId);
  const receipt = toReceiptName([submittedAt, signal.name, id]);
  const record = { ...signal, submittedAt, start: { taskId, id, spec: String(encodeSpec(spec)) } };
  return [
    { op: 'create', path: `${folder}/${receipt}`, data: null },
    {
      op: 'create',
      path: `${folder}/${signal.name}${receipt}${toStartSuffix(position)}`,
      data: encodeRecord('signal', record),
    },
  ];
}

/** Returns the submit that has sent a start signal, or undefined if the record is invalid. */
export function decodeStartSignal(data: Buffer | null): SignalledTask | undefined {
  const raw = tryParseJson(data);
  const { taskId, id, spec: json } = isRecord(raw) && isRecord(raw.start) ? raw.start : ({} as Record<string, unknown>);
  if (typeof taskId !== 'string' || !isTaskId(taskId) || typeof id !== 'string' || typeof json !== 'string') return;
  try {
    const { submittedAt: _, ...signal } = decodeRecord('signal', data);
    const { unique, ...spec } = decodeSpec(Buffer.from(json));
    return unique && { taskId, spec: { ...spec, unique }, signal: { ...signal, id } };
  } catch (error) {
    if (error instanceof RecordError) return undefined;
    throw error;
  }
}
