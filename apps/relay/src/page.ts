import { codeOf, messageOf, withoutPasswords } from '@reeve/base';
import { BLOBS_LANE, CAPACITY_LANE, type Lanes, toEventLane, toQueueLane, toSignalsLane } from './lanes.ts';
import { HELD, INVALID, type RowChange } from './outbox-table.ts';
import type { Row } from './parse-row.ts';

const SIGNALS_PER_RUN = 64;
const ERROR_LENGTH_MAX = 600;

/** The error of one row, or of one of several. */
export interface Refusal {
  readonly rows: readonly Row[];
  readonly error: unknown;
}

/**
 * Decides, for the rows of one read, which to submit together, and what becomes of those that are refused. It does no I/O: call
 * `takeRun`, submit the run, and pass the outcome to `finishRun`.
 */
export class Page {
  /** The rows to hold or set aside. */
  readonly changes: RowChange[] = [];
  readonly #lanes: Lanes;
  /** The lane that the rows were read from. Undefined for new rows. */
  readonly #own: string | undefined;
  readonly #now: number;
  /** By lane, why a row was refused during this page. */
  readonly #refused = new Map<string, string>();
  #pending: readonly Row[];
  #runMax: number;

  constructor(rows: readonly Row[], { lanes, own, now }: { lanes: Lanes; own: string | undefined; now: number }) {
    this.#pending = rows;
    this.#runMax = rows.length;
    this.#lanes = lanes;
    this.#own = own;
    this.#now = now;
  }

  /** The rows that keep their state. */
  get pending(): readonly Row[] {
    return this.#pending;
  }

  /** Set once the cause of the page's own lane has turned out to persist. */
  get stopReason(): string | undefined {
    return this.#own === undefined ? undefined : this.#refused.get(this.#own);
  }

  /**
   * Returns the next rows to submit together, or none at the end. Tasks pass the rows that do not fit into their run and share no
   * key with them, which keeps the runs long.
   */
  takeRun(): readonly Row[] {
    if (this.stopReason !== undefined) return [];
    const [run, passed]: [Row[], Row[]] = [[], []];
    const [taken, passedKeys] = [new Set<string>(), new Set<string>()];
    let at = 0;
    for (; at < this.#pending.length && !this.#isFull(run); at += 1) {
      const row = this.#pending[at] as Row;
      const [first = row] = run;
      const fits =
        toBatchKind(first) === toBatchKind(row) &&
        !listExclusive(row).some((key) => taken.has(key)) &&
        !row.keys.some((key) => passedKeys.has(key));
      if (!fits && (first.kind !== 'task' || row.kind === 'signal_submit')) break;
      if (!fits) {
        passed.push(row);
        for (const key of row.keys) passedKeys.add(key);
      } else if (!this.#holdIfBlocked(row)) {
        run.push(row);
        for (const key of listExclusive(row)) taken.add(key);
      }
    }
    this.#pending = [...passed, ...this.#pending.slice(at)];
    return run;
  }

  /** @param unsubmitted the rows of the run that have no receipt */
  finishRun(unsubmitted: readonly Row[], refusals: readonly Refusal[]): void {
    const settled = new Set(refusals.flatMap((refusal) => this.#settle(refusal)));
    const again = unsubmitted.filter((row) => !settled.has(row));
    if (refusals.length === 0) this.#runMax *= 2;
    if (again.length > 0) this.#pending = [...again, ...this.#pending].sort((a, b) => a.seq - b.seq);
  }

  #isFull(run: readonly Row[]): boolean {
    const kind = run[0]?.kind;
    return kind === 'signal_submit' || run.length >= (kind === 'signal' ? SIGNALS_PER_RUN : this.#runMax);
  }

  /**
   * Holds a row that must wait behind a lane. A new row with the same cause waits too, or new rows would take all the
   * room that the held ones are waiting for.
   */
  #holdIfBlocked(row: Row): boolean {
    const isClosed = (gate: string) => this.#refused.has(gate) || (this.#own === undefined && this.#lanes.has(gate));
    const lane = row.gates.find(isClosed) ?? this.#lanes.findPredecessor(row, this.#own);
    if (lane !== undefined) this.#hold(row, lane);
    return lane !== undefined;
  }

  #hold(row: Row, lane: string): void {
    const error = this.#lanes.hold(lane, row, { reason: this.#refused.get(lane), now: this.#now });
    this.changes.push({ seq: row.seq, state: `${HELD}${lane}`, error });
  }

  /** Returns the row that the refusal has decided, if any. Otherwise the next run is shorter, or lacks the refused rows. */
  #settle({ rows, error }: Refusal): readonly Row[] {
    const [row] = rows;
    if (row === undefined) return [];
    const lane = findLane(error, row);
    const isShared =
      lane !== undefined &&
      rows.every((other) => findLane(error, other) === lane) &&
      (rows.length === 1 || rows.some(({ gates }) => gates.includes(lane)));
    if (isShared) this.#refused.set(lane, describeError(error));
    else if (rows.length > 1) this.#runMax = Math.ceil(rows.length / 2);
    if (rows.length > 1 || (lane !== undefined && lane === this.#own)) return [];
    if (lane === undefined) this.changes.push(toInvalid(row.seq, error));
    else this.#hold(row, lane);
    return [row];
  }
}

/** Tasks with and without a deduplication key are written in separate transactions. */
function toBatchKind(row: Row): string {
  return row.kind === 'task' && row.task.spec.unique !== undefined ? 'unique' : row.kind;
}

/**
 * Returns the values that only one row of a submit may have: the task id, and the deduplication key of a task with
 * concurrency keys, which could otherwise lose its place in a serial order.
 */
function listExclusive(row: Row): readonly string[] {
  if (row.kind === 'signal') return [];
  if (row.kind === 'emit') return [`${row.request.event} ${row.request.id}`];
  const { taskId, spec } = row.task;
  return spec.unique === undefined || spec.keys === undefined ? [taskId] : [taskId, spec.unique.hash];
}

/** Returns the lane for a row that may be accepted later, or undefined if the error makes it invalid. */
function findLane(error: unknown, row: Row): string | undefined {
  const code = codeOf(error);
  if (code === 'blob_store_unavailable') return BLOBS_LANE;
  if (code === 'namespace_full' || code === 'coordinator_full' || readFacts(error).reason === 'quota_exceeded')
    return CAPACITY_LANE;
  if (row.kind === 'emit') return code === 'queue_full' ? toEventLane(row.request.event) : undefined;
  if (code === 'queue_full' && row.kind !== 'signal') return toQueueLane(row.task.spec.queue);
  if (code === 'signals_full') return toSignalsLane(row.kind === 'signal' ? row.target : row.task.taskId);
  return undefined;
}

export function toInvalid(seq: number, error: unknown): RowChange {
  return { seq, state: INVALID, error: describeError(error) };
}

/** The message and the advice of an error, in one line of limited length. */
export function describeError(error: unknown): string {
  const { advice } = readFacts(error);
  const text = advice === undefined ? messageOf(error) : `${messageOf(error).replace(/\.$/, '')}. ${advice}`;
  return withoutPasswords(text)
    .replace(/\p{Cc}+/gu, ' ')
    .slice(0, ERROR_LENGTH_MAX);
}

export function readFacts(error: unknown): {
  readonly advice?: string;
  readonly reason?: string;
  readonly outcome?: string;
} {
  return Object(error).facts ?? {};
}
