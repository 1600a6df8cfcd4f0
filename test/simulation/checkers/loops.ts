import type { JournalEntry } from '@reeve/sdk';
import type { Commit, Violation } from '../history.ts';
import type { Ledger } from './ledger.ts';
import { readHandler, readPayload, type StoredSpec, type Task } from './task.ts';

/** What a client and a handler have seen of a task that restarts. Each run takes one message, and writes its number to a stream. */
export interface Loop {
  readonly runs: number;
  /** The idempotency keys that the step of each run has got. */
  readonly keys: { readonly run: number; readonly key: string }[];
  /** The task that was submitted after it with the same serial key. */
  follower?: string;
  chunks?: readonly unknown[];
  published?: unknown;
}

/** The messages that one client has sent to one key, one after the other, each with a submit. */
export interface Conversation {
  readonly key: string;
  /** Those whose call has resolved. */
  readonly sent: string[];
  /** False once a call has taken so long that it may have overtaken earlier messages, or a holder was cancelled. */
  isOrdered: boolean;
}

/** Checks that the runs of a restarting task follow each other, and what carries over from one to the next. */
export function* checkLoops(
  loops: ReadonlyMap<string, Loop>,
  ledger: Ledger,
  commits: readonly Commit[],
): Generator<Violation> {
  for (const [taskId, loop] of loops) {
    const task = ledger.tasks.get(taskId);
    if (task === undefined) continue;
    const findings = [...checkJournals(taskId, commits), ...checkKeys(loop), ...checkEnd(task, loop, ledger)];
    for (const [rule, message] of findings) yield { rule, taskId, message };
  }
}

type Finding = [rule: string, message: string];

function* checkJournals(taskId: string, commits: readonly Commit[]): Generator<Finding> {
  const journal = new Set<string>();
  const recorded = new Set<unknown>();
  let run = 0;
  for (const { changes } of commits) {
    const before = run;
    for (const { op, path, data } of changes.filter(
      (change) => change.op !== 'check' && change.path.includes(taskId),
    )) {
      if (path.startsWith('/reeve/tasks/') && op === 'set_data')
        run = ((data as StoredSpec).work as { payload: { run: number } }).payload.run;
      if (!path.startsWith('/reeve/steps/')) continue;
      if (op === 'delete') journal.delete(path);
      else journal.add(path);
      const { name, state, value } = (data ?? {}) as Partial<JournalEntry>;
      if (name !== 'effect' || state !== 'succeeded') continue;
      if (value !== run) yield ['restart-mixed', `recorded the step of run ${value} in run ${run}`];
      recorded.add(value);
    }
    if (run === before) continue;
    if (run !== before + 1 || !recorded.has(before)) yield ['restart-order', `went from run ${before} to run ${run}`];
    if (journal.size > 0) yield ['restart-mixed', `began run ${run} with ${journal.size} znodes of the last journal`];
  }
}

function* checkKeys({ keys }: Loop): Generator<Finding> {
  for (const one of keys) {
    const other = keys.find(({ run, key }) => (run === one.run) !== (key === one.key));
    if (other !== undefined)
      return yield ['restart-key', `runs ${one.run} and ${other.run} got ${one.key} and ${other.key}`];
  }
}

function* checkEnd(task: Task, loop: Loop, { tasks }: Ledger): Generator<Finding> {
  const { status, end } = task.runs.at(-1) ?? {};
  const [first] = task.runs;
  const followerStart = tasks.get(loop.follower ?? '')?.runs[0]?.claims[0]?.from.zxid ?? Number.POSITIVE_INFINITY;
  // A task that is cancelled before it starts never takes its key.
  if (first?.status?.attempts !== 0 && followerStart < (first?.end?.zxid ?? 0))
    yield ['restart-serial', 'a later task with its serial key started before its end'];
  if (end === undefined || status?.outcome === 'lost') return;
  const expected = Array.from({ length: loop.runs }, (_, run) => run).join();
  if (String(status?.result) !== expected)
    return yield ['restart-signals', `ended as ${status?.outcome} with ${status?.result ?? status?.error?.message}`];
  const parts = [...tasks.values()]
    .filter(({ spec }) => spec.parent === task.id)
    .map((child) => readPayload(child).part);
  if (parts.length > 0 && parts.join() !== expected)
    yield ['restart-children', `has the children of runs ${parts.join()}`];
  if (loop.chunks !== undefined && (loop.chunks.join() !== expected || loop.published !== 'begun'))
    yield ['restart-stream', `its reader has the chunks ${loop.chunks.join()} and the state ${loop.published}`];
}

/** Every message is received once and in order, unless a task has started with it and has not waited for it. */
export function* checkConversations(
  conversations: readonly Conversation[],
  { tasks, journals }: Ledger,
  commits: readonly Commit[],
): Generator<Violation> {
  for (const { key, sent, isOrdered } of conversations) {
    const holders = [...tasks.values()].filter(
      (task) => readHandler(task) === 'inbox' && task.spec.unique?.key === key,
    );
    const delivered = holders.flatMap(({ id, runs }) => {
      const received = new Map(
        journals.listWrites(id).flatMap(({ entry }) => (entry.signal ? [[entry.name, entry.signal.payload]] : [])),
      );
      if (received.size > 0) return [...received.values()];
      const start = commits.find(({ zxid }) => zxid === runs[0]?.start.zxid);
      const signal = start?.changes.find(({ op, path }) => op === 'create' && path.includes(`/${id}/message~`));
      return [(signal?.data as { payload?: unknown } | undefined)?.payload];
    });
    const fail = (rule: string) => ({ rule, message: `${key} was sent ${sent.join()}, and got ${delivered.join()}` });
    if (delivered.includes(undefined)) yield fail('start-without-signal');
    else if (new Set(delivered).size < delivered.length) yield fail('signal-twice');
    else if (sent.some((message) => !delivered.includes(message))) yield fail('signal-lost');
    else if (isOrdered && delivered.slice(0, sent.length).join() !== sent.join()) yield fail('signal-order');
  }
}
