import type { RunMessage } from '@reeve/attempts/attempt/messages';
import { messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { decodeValue } from '@reeve/base/values';
import { checkPayload, toAttemptOptions } from '@reeve/sdk-core/in-handler';
import { applyHandlerDefaults, FALLBACK_HANDLER, retriesLeft, type TaskSpec } from '@reeve/tasks';
import type { HostedHandler } from '../hosts/run-handler.ts';
import type { CheckedJournal, CheckedTask, ReadChild } from './checked-task.ts';
import { DryRun } from './dry-run.ts';
import { judgeReplay, type ObservedReplay } from './judge-replay.ts';
import { Patience } from './patience.ts';
import { toGroupKey, toRefusedPayload, toUnchecked, toVerdict, type Verdict } from './verdict.ts';

/** The engine pauses only a few times before it gives up on a call. */
const PAUSES_MAX = 1_000;
/** Long enough for `Date.now()` to change. */
const CLOCK_TICK_MS = 2;
const MIDDLEWARE_MS_MAX = 1_000;

export interface TaskCheckerOptions {
  readonly handlers: ReadonlyMap<string, HostedHandler>;
  readonly readChild: ReadChild;
  readonly timeoutMs: number;
}

type BegunTask = CheckedTask & { readonly journal: CheckedJournal };

/** Judges the tasks of durable handlers in the process that has loaded the new code. */
export class TaskChecker {
  readonly #options: TaskCheckerOptions;
  readonly #patience: Patience;

  constructor(options: TaskCheckerOptions) {
    this.#options = options;
    this.#patience = new Patience(options.timeoutMs);
  }

  async check(task: CheckedTask): Promise<Verdict> {
    const { handlers } = this.#options;
    const { spec, journal } = task;
    const handler = handlers.get(toHandlerWork(spec).handler) ?? handlers.get(FALLBACK_HANDLER);
    if (handler === undefined) return toUnchecked('the files have changed during the check');
    if (journal === undefined) return this.#checkPayload(handler, spec);
    // Copy the task for a second replay, because the handler may change its payload and the results of its steps in
    // place.
    const stored =
      journal.links.length > 0 || journal.record.hasSchema === undefined ? JSON.stringify(task) : undefined;
    const first = await this.#replay(handler, { ...task, journal });
    if (first.problem !== undefined) return toUnchecked(first.problem);
    if (first.changed.size === 0 || stored === undefined) return judgeReplay(first.observed);
    // A child's payload differs from the recorded one. Replay again, and report it only if both replays agree: a
    // payload with the current time or a random value differs even on unchanged code.
    await sleep(CLOCK_TICK_MS);
    const second = await this.#replay(handler, JSON.parse(stored) as BegunTask);
    const changedChild = [...first.changed.values()].find(({ key, hash }) => second.changed.get(key)?.hash === hash);
    return judgeReplay({ ...first.observed, changedChild });
  }

  /**
   * Checks only the payload of a task that has not begun. Calling the handler would run its code outside steps before
   * the task is due.
   */
  async #checkPayload(handler: HostedHandler, spec: TaskSpec): Promise<Verdict> {
    if (spec.repeat === 'once') return toVerdict('would_fail', 'would fail: a durable handler cannot run at most once');
    const parse = async () => checkPayload(handler.payload, decodeValue(toHandlerWork(spec).payload, 'payload'));
    const checking = parse().then(
      (checked) => (checked.ok ? toVerdict('not_begun', 'have not begun') : toRefusedPayload(checked.message)),
      (error: unknown) => toRefusedPayload(messageOf(error)),
    );
    const key = `${toHandlerWork(spec).handler} schema`;
    const isInTime = await this.#patience.wait(
      checking.then(() => {}),
      { key, isBusy: true },
    );
    return isInTime ? checking : toVerdict('hangs', 'would hang in the payload schema');
  }

  async #replay(handler: HostedHandler, task: BegunTask) {
    const { readChild } = this.#options;
    const spec = applyHandlerDefaults(task.spec, toAttemptOptions(handler.defaults ?? {}));
    const message = toRunMessage({ ...task, spec });
    const run = new DryRun({ handler, message, journal: task.journal, retry: spec.retry, readChild });
    run.start();
    const observed = await this.#drive(run, toHandlerWork(spec).handler);
    const { changed, problem } = run.children;
    await run.stop(MIDDLEWARE_MS_MAX);
    return { observed, changed, problem };
  }

  /** Lets the replay run until it has made every recorded call, has ended, or is stuck. */
  async #drive(run: DryRun, handler: string): Promise<ObservedReplay> {
    for (let pauses = 0, waitedAt = -1; ;) {
      await run.settle();
      const observed = run.observe();
      if (run.isComplete) return observed;
      const { calls } = observed.position;
      const isBusy = observed.end === 'busy';
      const key = `${handler} ${isBusy} ${toGroupKey(judgeReplay(observed))}`;
      if (calls !== waitedAt && (await this.#patience.wait(run.awaitProgress(), { key, isBusy }))) continue;
      waitedAt = calls;
      pauses += 1;
      if (pauses > PAUSES_MAX || !run.endPauses()) return run.observe();
    }
  }
}

export function toHandlerWork({ work }: TaskSpec): { readonly handler: string; readonly payload: unknown } {
  return work.kind === 'handler' ? work : { handler: '', payload: undefined };
}

/** The message of the task's next attempt, without its timeout. */
export function toRunMessage({ taskId, spec, attempts: earlier }: CheckedTask): RunMessage {
  const { queue, submittedAt, work, schedule, shard, tags, retry } = spec;
  const attempt = earlier.attempts + 1;
  return {
    ...{ kind: 'run', n: 0, workerId: 'check-release', fence: 0, timeoutMs: 0, hasJournal: true },
    ...{ taskId, queue, submittedAt, work, schedule, shard, tags, attempt },
    retriesLeft: retriesLeft({ attempt, workersLost: earlier.workersLost, repeat: 'repeatable' }, retry),
    deferrals: earlier.deferrals,
  };
}
