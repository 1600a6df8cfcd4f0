import { CodedError } from '@reeve/base';
import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import type { Completion, TaskId, TaskStatus } from '@reeve/tasks';
import { bucketOf, encodeRetry, encodeStatus, type Layout, RECORD_BYTES_MAX, type Refusal } from '@reeve/tasks';
import { failedMultiPart, writeMulti } from './multi-write.ts';

/** An ending, and the worker whose assignment goes with it. */
export interface OwnedCompletion {
  readonly ending: Completion;
  readonly workerId: string;
}

/** Endings to be written, behind a fence where a primary writes them. */
export interface CompletionWrite {
  readonly layout: Layout;
  readonly endings: readonly OwnedCompletion[];
  readonly prefix?: readonly TransactionPart[];
}

type Target = CompletionWrite & { readonly client: Coordination; readonly options: RequestOptions | undefined };
type RetryForm = 'create' | 'setData';
type Item = OwnedCompletion & { readonly form: RetryForm };
type Refusals = readonly (Refusal | undefined)[];

/** What becomes of an ending is not known: the engine refused it for another reason than that it comes too late. */
export interface CompletionFacts {
  readonly code: 'ending_refused';
  readonly taskId: TaskId;
  /** The protocol's name of the error. */
  readonly reason: string;
}

/** An ending that could not be written, although its attempt may well be this worker's still. */
export class CompletionError extends CodedError<CompletionFacts> {
  constructor(facts: CompletionFacts, layout: Layout) {
    const folders = [layout.statuses, layout.retries]
      .map((folder) => `${folder}/${bucketOf(facts.taskId)}`)
      .join(' and ');
    super(facts, `the ending of task ${facts.taskId} was refused with ${facts.reason}: see that ${folders} are there`);
  }
}

/**
 * Writes what has come of attempts and removes their assignments, both or neither for each. `provesGone` says whether
 * a refusal means that the assignment is no longer there.
 */
export async function writeCompletions(
  client: Coordination,
  batch: CompletionWrite,
  options?: RequestOptions,
): Promise<Refusals> {
  const target = { ...batch, client, options };
  const items = batch.endings.map((owned): Item => ({ ...owned, form: expectedForm(owned.ending) }));
  const refusals = await writeItems(target, items);
  if (!refusals.some((refusal) => refusal !== undefined)) return refusals;
  const corrected = await writeOtherForm(target, items, refusals);
  await removeLeftovers(target, corrected);
  return corrected;
}

/**
 * Whether a refusal proves that an attempt is over without this ending: its assignment is gone, or its task has a status.
 * A missing bucket proves nothing, nor does a retry record that came or went between two tries.
 */
export function provesGone({ kind }: Completion, { part, code }: Refusal): boolean {
  if (part === 1) return code === 'no_node';
  return kind === 'final' && code === 'node_exists';
}

/** The first attempt leaves a record where there was none; a record is there from then on. */
function expectedForm(ending: Completion): RetryForm {
  return ending.kind === 'retry' && ending.record.attempts > 1 ? 'setData' : 'create';
}

async function writeItems(target: Target, items: readonly Item[]): Promise<Refusals> {
  const groups = groupsOf(items);
  if (groups.length === 1) return writeGroup(target, items);
  const refusals: (Refusal | undefined)[] = new Array(items.length);
  await Promise.all(
    groups.map(async (positions) => {
      const found = await writeGroup(
        target,
        positions.map((at) => items[at] as Item),
      );
      for (const [i, at] of positions.entries()) refusals[at] = found[i];
    }),
  );
  return refusals;
}

/** The positions of items that were given in the same batch, and of those that have assignments of their own. */
function groupsOf(items: readonly Item[]): readonly (readonly number[])[] {
  const groups = new Map<string | undefined, number[]>();
  for (const [at, { ending }] of items.entries()) {
    const group = groups.get(ending.batch);
    if (group === undefined) groups.set(ending.batch, [at]);
    else group.push(at);
  }
  return [...groups.values()];
}

/**
 * The tasks of a batch end behind one check that it is there. Where it is gone, they may have assignments of their own by
 * now, and end with these. No task of a batch has a retry record: one that is there was written by an earlier try, and
 * says nothing of who has the task now.
 */
async function writeGroup(target: Target, items: readonly Item[]): Promise<Refusals> {
  const { client, layout, prefix = [], options } = target;
  const [first] = items;
  if (first?.ending.batch !== undefined && first.form === 'create') {
    const check = { op: 'check', path: layout.batch(first.workerId, first.ending.batch) } as const;
    const partsOf = (item: Item) => [outcomePart(layout, item)];
    try {
      return await writeMulti(client, { items, partsOf, prefix: [...prefix, check] }, options);
    } catch (error) {
      const facts = failedMultiPart(error);
      if (facts?.failedPart !== prefix.length || facts.code !== 'no_node') throw error;
    }
  }
  // What has come of it goes before the assignment, so that whoever watches never sees a finished task as waiting.
  const partsOf = (item: Item): TransactionPart[] => [
    outcomePart(layout, item),
    { op: 'delete', path: layout.assignment(item.workerId, item.ending.taskId) },
  ];
  return writeMulti(client, { items, partsOf, prefix }, options);
}

function outcomePart(layout: Layout, { ending, form }: Item): TransactionPart {
  return ending.kind === 'final'
    ? { op: 'create', path: layout.status(ending.taskId), data: checkedStatus(ending.status) }
    : { op: form, path: layout.retry(ending.taskId), data: encodeRetry(ending.record) };
}

/** A result that is too large to be kept is a failure of its task: silence would leave it running for ever. */
function checkedStatus(status: TaskStatus): Buffer {
  const data = encodeStatus(status);
  if (data.length <= RECORD_BYTES_MAX) return data;
  // What only people read makes room for what programs do.
  if (status.history !== undefined || status.log !== undefined) {
    const { history: _history, log: _log, ...others } = status;
    return checkedStatus(others);
  }
  const { result: _result, ...rest } = status;
  const message = `the result takes ${data.length} bytes, at most ${RECORD_BYTES_MAX}: return the address of a large result`;
  return encodeStatus({ ...rest, outcome: 'failed', error: { code: 'result_invalid', message } });
}

/** A retry record may be there against expectation, or not (a redrive between two attempts): then the other way. */
async function writeOtherForm(target: Target, items: readonly Item[], refusals: Refusals): Promise<Refusals> {
  const again = [...items.keys()].filter((i) => items[i]?.ending.kind === 'retry' && refusals[i]?.part === 0);
  if (again.length === 0) return refusals;
  const second = await writeItems(
    target,
    again.map((i) => otherForm(items[i] as Item)),
  );
  return refusals.map((refusal, i) => (again.includes(i) ? second[again.indexOf(i)] : refusal));
}

function otherForm(item: Item): Item {
  return { ...item, form: item.form === 'create' ? 'setData' : 'create' };
}

/** A task that has a status keeps an assignment only if somebody broke the rules: mend it. */
async function removeLeftovers(target: Target, refusals: Refusals): Promise<void> {
  const items = target.endings.filter(
    ({ ending }, i) => ending.kind === 'final' && refusals[i]?.part === 0 && refusals[i].code === 'node_exists',
  );
  if (items.length === 0) return;
  const { client, layout, prefix, options } = target;
  const partsOf = ({ ending, workerId }: OwnedCompletion) => [
    // Without the status, the assignment may belong to a new run.
    { op: 'check' as const, path: layout.status(ending.taskId) },
    { op: 'delete' as const, path: layout.assignment(workerId, ending.taskId) },
  ];
  await writeMulti(client, { items, partsOf, ...(prefix && { prefix }) }, options);
}
