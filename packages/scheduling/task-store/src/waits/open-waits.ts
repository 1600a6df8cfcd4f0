import { chunk } from '@reeve/base';
import type { Coordination, ReadResult, RequestOptions } from '@reeve/client';
import {
  acceptsSignal,
  type ChildLink,
  isOpenWait,
  isWorkflow,
  type Layout,
  listOutrunWaits,
  listSignalReceivers,
  type OpenWait,
  parseAnswerName,
  parseSignalName,
  type SignalReceiver,
  type SignalRequest,
  type TaskId,
  type TaskSpec,
  WAIT_PATH_SEPARATOR,
} from '@reeve/tasks';
import { type FamilyTask, readFamilyTask } from '../families/family-task.ts';
import { hashEntryName } from '../journals/entry-hash.ts';
import { listFolders, toChildren } from '../journals/journal-folders.ts';
import { type EntryZnode, readJournalZnodes } from '../journals/read-journal.ts';
import { selectExisting, toZnode } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import { readRunRecord } from './step-signals.ts';

/** A listing takes no further nested workflows once it has this many waits. */
const WAITS_LISTED_MAX = 100;
const WORKFLOWS_IN_FLIGHT = 20;

/** An open wait, and what a sender must check to answer it. */
export interface WaitTarget {
  /** In a nested workflow, its name is the path from the task that was searched. */
  readonly wait: OpenWait;
  /** Its name in its own task. */
  readonly ownName: string;
  readonly znode: EntryZnode;
  readonly task: FamilyTask;
  /** The task's folder of signals. Its version is undefined while it is missing. */
  readonly folder: { readonly version: number | undefined; readonly children: readonly string[] };
}

export interface WaitQuery {
  /** A time that the coordinators' clock has reached. A caller's own clock may be ahead, and would hide an open wait. */
  readonly now?: number | undefined;
  /** Finds only the waits and steps that accept this signal. */
  readonly signal?: string | undefined;
  /** Searches only the nested workflow that has the wait with this name. */
  readonly wait?: string | undefined;
  /** Stops searching nested workflows once it has this many waits. */
  readonly limit?: number | undefined;
}

/** The waits of an unfinished task and of its nested workflows. */
export interface FoundWaits {
  /** Its own ones first, oldest first. */
  readonly open: readonly WaitTarget[];
  /** The steps of a workflow that have not ended, and may yet wait for the signal. */
  readonly ahead: readonly SignalReceiver[];
  /** The names of its own waits that have lost a race. */
  readonly closed: readonly string[];
  /** Every signal wait that has begun in the tasks that were searched. */
  readonly requests: readonly SignalRequest[];
}

/** Searches a task, and the workflows that its steps run, for signal waits. */
export class WaitFinder {
  readonly #target: Target;
  readonly #options: RequestOptions | undefined;

  constructor(target: Target, options?: RequestOptions) {
    this.#target = target;
    this.#options = options;
  }

  /** Returns undefined if the task has finished or is gone. @throws RecordError */
  async find(taskId: TaskId, query: WaitQuery): Promise<FoundWaits | undefined> {
    const { signal, wait, limit = WAITS_LISTED_MAX } = query;
    const own = await this.#readOwn(taskId, query);
    if (own === undefined) return undefined;
    const { task, closed, requests, decided, now } = own;
    const open = own.open.filter((one) => signal === undefined || one.wait.signals.includes(signal));
    const receivers = listSignalReceivers(task.spec.work).filter(
      (receiver) => !decided.has(receiver.step) && (signal === undefined || acceptsSignal(receiver, signal)),
    );
    if (receivers.length === 0) return { open, ahead: [], closed, requests };
    const record = await readRunRecord(this.#target, task, this.#options);
    const hasEnded = ({ step }: SignalReceiver) => record.list('end', step).at(-1)?.run === task.run;
    const ahead = new Map(receivers.filter((one) => !hasEnded(one)).map((one) => [one.step, one]));
    const [wantedKey, ...path] = wait?.split(WAIT_PATH_SEPARATOR) ?? [];
    const links = [...record.keys]
      .filter((key) => ahead.get(toStep(key))?.isNested && (wait === undefined || key === wantedKey))
      .flatMap((key) => record.listTasks(key).slice(0, 1));
    const inner = { ...query, now, wait: wait && path.join(WAIT_PATH_SEPARATOR) };
    // A joined workflow belongs to another submitter, and takes no signals from this one.
    for (const { key, joined, run } of links) if (joined && run === task.run) ahead.delete(key);
    for (const some of chunk(await this.#listUnfinished(links), WORKFLOWS_IN_FLIGHT)) {
      if (open.length >= limit) break;
      const results = await Promise.all(some.map((link) => this.find(link.taskId, inner)));
      for (const [at, found] of results.entries()) {
        const { key, run } = some[at] as ChildLink;
        open.push(...(found?.open ?? []).map((target) => withPrefix(target, key)));
        requests.push(...(found?.requests ?? []));
        if (found?.ahead.length === 0 && run === task.run && ahead.get(key)?.isFanOut === false) ahead.delete(key);
      }
    }
    return { open, ahead: [...ahead.values()], closed, requests };
  }

  async #readOwn(taskId: TaskId, query: WaitQuery) {
    const [{ client, layout }, options] = [this.#target, this.#options];
    // The answers are listed on both sides of the journal: a worker may consume one, or a sender add one, between the reads.
    const [[earlier = []], journal] = await Promise.all([
      listFolders(client, [layout.signalsOf(taskId)], options),
      readJournalZnodes(client, { layout, taskId }, options),
    ]);
    const [task, [cancel, stored, listing]] = await Promise.all([
      readFamilyTask({ client, layout }, taskId, options),
      client.multiRead(
        [
          { op: 'getData', path: layout.cancel(taskId) },
          { op: 'getData', path: layout.signalsOf(taskId) },
          { op: 'getChildren', path: layout.signalsOf(taskId) },
        ],
        options,
      ),
    ]);
    if (task === undefined || task.finishedZxid !== undefined) return undefined;
    const { spec, run } = task;
    const all = journal?.record.submittedAt === spec.submittedAt ? journal.znodes : [];
    const znodes = journal?.record.run === run ? all : [];
    const children = toChildren(listing as ReadResult) ?? [];
    const folder = { version: toZnode(stored)?.stat.version, children };
    // The sender of an answer writes the folder to learn the time, so a wait that has refused one is not listed.
    const now = Math.max(query.now ?? 0, toZnode(stored)?.stat.mtime ?? 0);
    const answered = new Set([...earlier, ...children].map(parseAnswerName));
    const pending = new Set([...earlier, ...children].filter((child) => !parseAnswerName(child)).map(parseSignalName));
    const outrun = listOutrunWaits(
      znodes.map(({ entry }) => entry),
      ({ name, signals = [] }) => answered.has(hashEntryName(name)) || signals.some((one) => pending.has(one)),
    );
    const isTaken = (name: string) => answered.has(hashEntryName(name)) || outrun.has(name);
    // The clean-up of a workflow may begin a wait after the cancellation.
    const cancelZxid = toZnode(cancel)?.stat.czxid ?? 0;
    const open = znodes.flatMap((znode): WaitTarget[] => {
      const { entry, czxid } = znode;
      const { signals = [], startedAt, wakeAt } = entry;
      const isOver = czxid < cancelZxid || (wakeAt !== undefined && wakeAt <= now);
      if (!isOpenWait(entry) || isOver || isTaken(entry.name)) return [];
      const name = toWaitName(entry.name, spec);
      const wait = { name, signals, startedAt, ...(wakeAt !== undefined && { timeoutAt: wakeAt }) };
      return [{ wait, ownName: name, znode, task, folder }];
    });
    // The entries of earlier runs stay in the journal.
    const runZxid = run === 0 ? 0 : task.znode.stat.mzxid;
    const ended = znodes.filter(({ entry, czxid }) => entry.state !== 'pending' && czxid > runZxid);
    const decided = new Set(ended.map(({ entry }) => toWaitName(entry.name, spec)));
    const closed = znodes.flatMap(({ entry }) => (entry.closed || outrun.has(entry.name) ? entry.name : []));
    const requests = all.flatMap(({ entry }): SignalRequest[] => {
      const isOver = znodes !== all || entry.state !== 'pending' || isTaken(entry.name);
      return entry.kind === 'signal' ? [{ entry, isOver }] : [];
    });
    return { task, open, decided, closed, requests, now };
  }

  async #listUnfinished(links: readonly ChildLink[]): Promise<readonly ChildLink[]> {
    const own = links.filter(({ joined }) => !joined);
    const { client, layout } = this.#target;
    const finished = await selectExisting(
      client,
      { items: own, toPath: ({ taskId }) => layout.status(taskId) },
      this.#options,
    );
    return own.filter((link) => !finished.has(link));
  }
}

interface WaitsOf {
  readonly layout: Layout;
  readonly taskId: TaskId;
  /** If the caller has it, a task without waits costs one read. */
  readonly spec?: TaskSpec;
}

/** Reads the open waits of a task and of its nested workflows, oldest first. @throws RecordError */
export async function readOpenWaits(
  client: Coordination,
  { layout, taskId, spec }: WaitsOf,
  options?: RequestOptions,
): Promise<readonly OpenWait[]> {
  if (spec !== undefined && !isWorkflow(spec)) {
    const journal = await readJournalZnodes(client, { layout, taskId }, options);
    if (!journal?.znodes.some(({ entry }) => isOpenWait(entry))) return [];
  }
  const { open = [] } = (await new WaitFinder({ client, layout }, options).find(taskId, {})) ?? {};
  return open.toSorted((a, b) => a.znode.czxid - b.znode.czxid).map(({ wait }) => wait);
}

/** The entry of a workflow's step has the number of its run after a space. */
function toWaitName(entryName: string, spec: TaskSpec): string {
  return isWorkflow(spec) ? (entryName.split(' ', 1)[0] as string) : entryName;
}

/** The key of an item is `step[index]`. */
function toStep(key: string): string {
  return key.split('[', 1)[0] as string;
}

function withPrefix(target: WaitTarget, key: string): WaitTarget {
  return { ...target, wait: { ...target.wait, name: `${key}${WAIT_PATH_SEPARATOR}${target.wait.name}` } };
}
