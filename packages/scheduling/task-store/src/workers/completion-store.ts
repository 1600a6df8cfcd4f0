import { CodedError } from '@reeve/base';
import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import {
  BLOB_STORE_ADVICE,
  bucketOf,
  type Completion,
  dropDetails,
  encodeFamilyRequest,
  encodeRecord,
  encodeStatus,
  type Layout,
  RECORD_BYTES_MAX,
  type Refusal,
  type TaskId,
  type TaskStatus,
} from '@reeve/tasks';
import { failedMultiPart, type Refusals, writeMulti } from '../multi-write.ts';

/** For fewer statuses, the success mark costs more than the reads that it saves. */
const MARKED_STATUSES_MIN = 4;

/** A completion, and the worker whose assignment it deletes. */
export interface OwnedCompletion {
  readonly completion: Completion;
  readonly workerId: string;
}

/** Completions to write. A primary passes its fence as `prefix`. */
export interface CompletionWrite {
  readonly layout: Layout;
  readonly completions: readonly OwnedCompletion[];
  readonly prefix?: readonly TransactionPart[];
  /** Begins and ends a multi whose statuses are all plain successes. The primary then counts them without reading them. */
  readonly successMark?: TransactionPart | undefined;
}

/** The record of a completion. */
interface Encoded {
  readonly data: Buffer;
  /** Whether it is the status of a success without a retention time of its own. */
  readonly isPlainSuccess: boolean;
}

type Target = CompletionWrite & {
  readonly client: Coordination;
  readonly options: RequestOptions | undefined;
  readonly skipsThrottled?: boolean;
};
type RetryForm = 'create' | 'setData';
type Item = OwnedCompletion & { readonly form: RetryForm; readonly record: Encoded };

/** The coordinator rejected a completion for a reason other than being too late. */
export interface CompletionFacts {
  readonly code: 'ending_refused';
  readonly taskId: TaskId;
  /** The protocol's error name. */
  readonly reason: string;
}

/** A completion could not be written, although this worker may still own the attempt. */
export class CompletionError extends CodedError<CompletionFacts> {
  constructor(facts: CompletionFacts, layout: Layout) {
    const folders = [layout.statuses, layout.retries]
      .map((folder) => `${folder}/${bucketOf(facts.taskId)}`)
      .join(' and ');
    super(facts, `Cannot write the completion of task ${facts.taskId} (${facts.reason}). Check that ${folders} exist.`);
  }
}

/** Writes each attempt's outcome and deletes its assignment atomically. Use `provesGone` to interpret a refusal. */
export async function writeCompletions(
  client: Coordination,
  batch: CompletionWrite,
  options?: RequestOptions,
): Promise<Refusals> {
  const target = { client, options, ...batch };
  const items = batch.completions.map(
    ({ completion, workerId }): Item => ({
      completion,
      workerId,
      form: expectedForm(completion),
      record: encode(completion),
    }),
  );
  const refusals = await writeItems(target, items);
  if (!refusals.some((refusal) => refusal !== undefined)) return refusals;
  const corrected = await writeOtherForm(target, items, refusals);
  await removeLeftovers(target, corrected);
  return corrected;
}

/**
 * Whether a refusal proves that the attempt is already over: its assignment is gone, or its task has a status. A
 * missing bucket proves nothing, nor does a retry record that appeared or vanished between two tries.
 */
export function provesGone({ kind }: Completion, { part, code }: Refusal): boolean {
  if (part === 1) return code === 'no_node';
  return kind === 'final' && code === 'node_exists';
}

/** The first attempt creates the retry record, and later ones update it. */
function expectedForm(completion: Completion): RetryForm {
  return completion.kind === 'retry' && completion.record.attempts > 1 ? 'setData' : 'create';
}

/** Drops the details of the records for which a full coordinator has no room. Rejects if it refuses one even then. */
async function writeItems(target: Target, items: readonly Item[]): Promise<Refusals> {
  const refusals = await writeGroups({ ...target, skipsThrottled: true }, items);
  const refused = items.filter((_, at) => refusals[at]?.code === 'throttled_op');
  if (refused.length === 0) return refusals;
  const shortened = refused.map((item) => ({ ...item, record: encode(dropDetails(item.completion)) }));
  const second = (await writeGroups(target, shortened)).values();
  return refusals.map((refusal) => (refusal?.code === 'throttled_op' ? second.next().value : refusal));
}

async function writeGroups(target: Target, items: readonly Item[]): Promise<Refusals> {
  // Items with their own assignments form one group.
  const groups = Map.groupBy(items, ({ completion }) => completion.batch);
  if (groups.size === 1) return await writeGroup(target, items);
  const refusals = new Map<Item, Refusal | undefined>();
  const write = async (group: readonly Item[]) => {
    for (const [at, refusal] of (await writeGroup(target, group)).entries()) refusals.set(group[at] as Item, refusal);
  };
  await Promise.all(groups.values().map(write));
  return items.map((item) => refusals.get(item));
}

/**
 * Completes the tasks of a batch behind one check that the batch exists. If it is gone, they may have their own
 * assignments by now, and are completed with those. A batched task has no retry record, so an existing one was written
 * by an earlier try and says nothing about the current owner.
 */
async function writeGroup(target: Target, items: readonly Item[]): Promise<Refusals> {
  const { client, layout, options, skipsThrottled = false } = target;
  const suffix = findMarks(target, items);
  const prefix = [...(target.prefix ?? []), ...suffix];
  const [first] = items;
  if (first?.completion.batch !== undefined && first.form === 'create') {
    const check = { op: 'check', path: layout.batch(first.workerId, first.completion.batch) } as const;
    const toParts = (item: Item) => addRestart(layout, item, [outcomePart(layout, item)]);
    try {
      return await writeMulti(client, { items, toParts, prefix: [...prefix, check], suffix, skipsThrottled }, options);
    } catch (error) {
      const facts = failedMultiPart(error);
      if (facts?.failedPart !== prefix.length || facts.code !== 'no_node') throw error;
    }
  }
  // Write the outcome before deleting the assignment, so that watchers never see a finished task as waiting.
  const toParts = (item: Item) =>
    addRestart(layout, item, [
      outcomePart(layout, item),
      { op: 'delete', path: layout.assignment(item.workerId, item.completion.taskId) },
    ]);
  return writeMulti(client, { items, toParts, prefix, suffix, skipsThrottled }, options);
}

/** The request may come last: the primary reads the retry record before it assigns the task, and has seen the request by then. */
function addRestart(layout: Layout, { completion }: Item, parts: TransactionPart[]): readonly TransactionPart[] {
  const { taskId, restart } = completion;
  if (restart !== undefined)
    parts.push({ op: 'create', path: layout.request(taskId), data: encodeFamilyRequest(restart) });
  return parts;
}

function findMarks({ successMark }: Target, items: readonly Item[]): readonly TransactionPart[] {
  const statuses = items.filter(({ completion }) => completion.kind === 'final');
  const isMarked = statuses.length >= MARKED_STATUSES_MIN && statuses.every(({ record }) => record.isPlainSuccess);
  return isMarked && successMark !== undefined ? [successMark] : [];
}

function outcomePart(layout: Layout, { completion: { kind, taskId }, form, record }: Item): TransactionPart {
  return { op: form, path: kind === 'final' ? layout.status(taskId) : layout.retry(taskId), data: record.data };
}

function encode(completion: Completion): Encoded {
  return completion.kind === 'final'
    ? checkedStatus(completion.status)
    : { data: encodeRecord('retry', completion.record), isPlainSuccess: false };
}

/** An oversized result fails its task. Dropping the write would leave the task running forever. */
function checkedStatus(status: TaskStatus): Encoded {
  const data = encodeStatus(status);
  const isPlainSuccess = status.outcome === 'succeeded' && status.retainMs === undefined;
  if (data.length <= RECORD_BYTES_MAX) return { data, isPlainSuccess };
  // Drop the log and then the history, to make room for the result.
  const { log, logSegments, ...withoutLog } = status;
  if ((log ?? logSegments) !== undefined) return checkedStatus(withoutLog);
  const { history, ...withoutHistory } = status;
  if (history !== undefined) return checkedStatus(withoutHistory);
  const { result: _result, ...rest } = status;
  const message = `the result takes ${data.length} bytes, at most ${RECORD_BYTES_MAX}. ${BLOB_STORE_ADVICE}`;
  const failure = encodeStatus({ ...rest, outcome: 'failed', error: { code: 'result_invalid', message } });
  return { data: failure, isPlainSuccess: false };
}

/**
 * Retries with the other operation when the retry record unexpectedly exists or is missing, as after a manual retry.
 */
async function writeOtherForm(target: Target, items: readonly Item[], refusals: Refusals): Promise<Refusals> {
  const again = [...items.keys()].filter((i) => items[i]?.completion.kind === 'retry' && refusals[i]?.part === 0);
  if (again.length === 0) return refusals;
  const corrected = again.map((i) => otherForm(items[i] as Item));
  const second = await writeItems(target, corrected);
  return refusals.map((refusal, i) => (again.includes(i) ? second[again.indexOf(i)] : refusal));
}

function otherForm(item: Item): Item {
  return { ...item, form: item.form === 'create' ? 'setData' : 'create' };
}

/** A task with a status keeps an assignment only if a client broke the protocol. Delete it. */
async function removeLeftovers(target: Target, refusals: Refusals): Promise<void> {
  const items = target.completions.filter(
    ({ completion }, i) => completion.kind === 'final' && refusals[i]?.part === 0 && refusals[i].code === 'node_exists',
  );
  if (items.length === 0) return;
  const { client, layout, prefix, options } = target;
  const toParts = ({ completion, workerId }: OwnedCompletion) => [
    // Without the status, the assignment may belong to a new run.
    { op: 'check' as const, path: layout.status(completion.taskId) },
    { op: 'delete' as const, path: layout.assignment(workerId, completion.taskId) },
  ];
  await writeMulti(client, { items, toParts, ...(prefix && { prefix }) }, options);
}
