import { type AttemptResult, abortError, failed } from '@reeve/attempts/attempt/attempt-result';
import type { SaveAnswer } from '@reeve/attempts/attempt/messages';
import { describeThrown } from '@reeve/attempts/attempt/task-error';
import { measureJson } from '@reeve/base';
import type { BroadcastHosts, ChildRequest } from '@reeve/sdk-core/in-handler';
import {
  FAN_OUT_ITEMS_MAX,
  HOST_LABEL,
  RECORD_BYTES_MAX,
  type Shard,
  type TaskError,
  VALUE_BYTES_MAX,
} from '@reeve/tasks';
import { type FanOutRun, StepLinks, type TaskTemplate, taskKey } from '@reeve/workflows';
import { fanOut } from './fan-out.ts';
import { FanOutResults, type PartOutcome } from './fan-out-results.ts';
import { type Absences, type HostWatchOptions, watchHosts } from './host-watch.ts';
import { RetryingRequester } from './retrying-requester.ts';
import { RunLog } from './run-log.ts';
import type { TaskLookup } from './step-history.ts';
import { StepTasks } from './step-tasks.ts';
import type { WorkflowAttemptOptions } from './workflow-attempt.ts';

export interface FanOutAttemptOptions
  extends Pick<WorkflowAttemptOptions, 'owner' | 'record' | 'ask' | 'log' | 'progress' | 'signal'>,
    Pick<HostWatchOptions, 'journal'>,
    Partial<Pick<WorkflowAttemptOptions, 'suspender'>> {
  readonly run: FanOutRun;
  /** The checkpoint of an earlier attempt. */
  readonly saved: unknown;
  readonly save: (state: HostsCheckpoint) => Promise<SaveAnswer>;
  readonly resultBytesMax: number;
}

/** Fixes the hosts of a broadcast, so that a later attempt sends nothing to hosts that have joined since. */
interface HostsCheckpoint extends BroadcastHosts {
  readonly run: number;
  readonly absences?: Absences;
}

/** The task of one shard or host. */
interface Part {
  /** The shard's index, or the host. */
  readonly name: string;
  readonly task: TaskTemplate;
  readonly shard?: Shard;
}

/** A host that is gone or busy must not keep a broadcast open for ever. */
const HOST_START_WITHIN_MS = 5 * 60_000;

/**
 * Runs a task once per shard or per host. Every part runs, even if others fail. A later attempt finds their tasks in
 * the family record.
 */
export class FanOutAttempt {
  readonly #options: FanOutAttemptOptions;
  readonly #step: string;
  readonly #requester: RetryingRequester;
  readonly #runLog: RunLog;
  readonly #tasks: StepTasks;
  readonly #links: StepLinks;
  /** The names of the parts that this attempt has seen finish. */
  readonly #finished = new Set<string>();
  #cancelCause: TaskError | undefined;

  constructor(options: FanOutAttemptOptions) {
    const { run, owner, record, ask, signal, log, suspender } = options;
    this.#options = options;
    this.#links = new StepLinks(run.workflow, record);
    this.#step = run.shards === undefined ? 'hosts' : 'shards';
    this.#requester = new RetryingRequester({ send: ask, signal, log, suspender });
    this.#runLog = new RunLog({ record, requester: this.#requester, suspender });
    this.#tasks = new StepTasks({ owner, requester: this.#requester, runLog: this.#runLog, log, isFanOut: true });
  }

  /** Resolves when all parts have finished. Rejects if the attempt is aborted. */
  async run(): Promise<AttemptResult> {
    const result = await (this.#step === 'hosts' ? this.#broadcast() : this.#runShards());
    const state = result.kind === 'succeeded' ? 'succeeded' : 'failed';
    await this.#runLog.save({ kind: 'end', step: this.#step, run: this.#runLog.record.run, state });
    await this.#runLog.close();
    return result;
  }

  async #runShards(): Promise<AttemptResult> {
    const { task, shards: count = 0 } = this.#options.run;
    const parts = Array.from({ length: count }, (_, index) => ({ name: `${index}`, task, shard: { index, count } }));
    const results = await this.#runParts(parts);
    return withFailedUndo(this.#toCancellation() ?? results.ofShards(), results);
  }

  /** Cancels the unfinished parts, starts no others, and then fails with `cause`. */
  cancel(cause: TaskError = abortError('cancelled')): void {
    this.#cancelCause ??= cause;
    this.#tasks.cancelAll();
  }

  async #broadcast(): Promise<AttemptResult> {
    const { run, owner, saved, save, journal, suspender } = this.#options;
    let list = saved as HostsCheckpoint | undefined;
    if (list?.run !== owner.run) {
      list = { ...(await this.#listHosts()), run: owner.run };
      const problem = findProblem(list);
      if (problem !== undefined) return this.#toCancellation() ?? problem;
      if ((await save(list)) !== 'saved') return failed('handler_failed', 'The broadcast was reassigned', 'reassign');
    }
    const parts = list.hosts.map((name) => {
      const on = { ...(run.task.on as object | undefined), [HOST_LABEL]: name };
      return { name, task: { startWithinMs: HOST_START_WITHIN_MS, ...run.task, on } };
    });
    const finished = new AbortController();
    const checkpoint = list;
    void watchHosts({
      hosts: list.hosts,
      absences: list.absences ?? [],
      absenceMsMax: typeof run.task.startWithinMs === 'number' ? run.task.startWithinMs : HOST_START_WITHIN_MS,
      listHosts: () => this.#listHosts(),
      save: (absences) => save({ ...checkpoint, absences }),
      onGone: async (name) => {
        if (!this.#finished.has(name)) await this.#tasks.abandon(this.#lookup({ name }), `host ${name} has left`);
      },
      journal,
      suspender,
      signal: AbortSignal.any([this.#options.signal, finished.signal]),
    });
    const results = await this.#runParts(parts).finally(() => finished.abort());
    return withFailedUndo(this.#toCancellation() ?? results.ofHosts(list.skipped), results);
  }

  #listHosts(): Promise<BroadcastHosts> {
    return this.#requester.request({ do: 'list_hosts', task: this.#options.run.task } as unknown as ChildRequest);
  }

  async #runParts(parts: readonly Part[]): Promise<FanOutResults> {
    const { run, progress, log } = this.#options;
    // Broadcasts and sharded commands succeed without a blob store: results that do not fit into the status are dropped
    // here, and can be read from the task of each part.
    const needsResults = run.shards !== undefined && 'handler' in run.task;
    const resultBytesMax = Math.min(this.#options.resultBytesMax, needsResults ? VALUE_BYTES_MAX : RECORD_BYTES_MAX);
    const names = parts.map(({ name }) => name);
    const results = new FanOutResults({ names, isCommand: !('handler' in run.task), resultBytesMax, log });
    await fanOut(parts, {
      parallel: run.parallel,
      mayStart: (part) => this.#cancelCause === undefined || this.#tasks.history.exists(this.#lookup(part)),
      run: async (part) => {
        results.add(part.name, await this.#runPart(part));
        const finished = this.#finished.add(part.name).size;
        progress({ fraction: finished / parts.length, note: `${finished} of ${parts.length} ${this.#step}` });
        return part;
      },
    });
    return results;
  }

  async #runPart(part: Part): Promise<PartOutcome> {
    try {
      const { taskId, status } = await this.#tasks.run({
        ...this.#lookup(part),
        mode: this.#cancelCause === undefined ? 'run' : 'cancel',
        isUsable: () => true,
        needsResult: true,
        build: () => ({ ...part.task, tags: { step: this.#step, item: part.name } }),
        shard: part.shard,
      });
      const { outcome, result, error } = status;
      return { outcome, taskId, result, message: error?.message, undoFailed: error?.undoFailed };
    } catch (error) {
      this.#options.signal.throwIfAborted();
      return { outcome: 'failed', message: describeThrown(error) };
    }
  }

  #lookup({ name }: Pick<Part, 'name'>): TaskLookup {
    const key = taskKey(this.#step, name);
    return { key, sinceRun: this.#links.since(key) };
  }

  #toCancellation(): AttemptResult | undefined {
    return this.#cancelCause && { kind: 'failed', error: this.#cancelCause, retry: 'never' };
  }
}

function withFailedUndo(result: AttemptResult, { hasFailedUndo }: FanOutResults): AttemptResult {
  return result.kind === 'failed' && hasFailedUndo
    ? { ...result, error: { ...result.error, undoFailed: true } }
    : result;
}

function findProblem(list: BroadcastHosts): AttemptResult | undefined {
  const { hosts, skipped } = list;
  if (hosts.length > FAN_OUT_ITEMS_MAX || measureJson(list) > RECORD_BYTES_MAX)
    return failed('too_wide', `${hosts.length} hosts are too many for one broadcast. Select some with "on".`, 'never');
  if (hosts.length > 0) return undefined;
  const reason =
    skipped.length === 0
      ? 'Check its queue, handler and labels against "reeve workers".'
      : 'Every suitable worker is draining.';
  return failed('no_hosts', `No host has a worker that can run this task. ${reason}`, 'never');
}
