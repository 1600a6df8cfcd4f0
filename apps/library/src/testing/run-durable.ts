import { newTaskId, type TaskId, type WorkerDefinition } from '@reeve/sdk';
import { toAttemptOptions } from '@reeve/sdk/in-handler';
import { ChildAnswers } from './child-answers.ts';
import { runCrashTest, type Trial } from './crash-test.ts';
import type { DurableRun, RunDurableOptions } from './durable-run-types.ts';
import { TestRun } from './test-run.ts';
import { VirtualTask, type VirtualTaskOptions } from './virtual-task.ts';

const BACKOFF_MS = 1_000;
const BACKOFF_MS_MAX = 60_000;

/** Runs a durable handler in virtual time. @param definition lists only the handler under test */
export async function runDurable(
  definition: WorkerDefinition,
  payload: unknown,
  { crashTest = false, ...options }: RunDurableOptions,
): Promise<DurableRun> {
  const defaults = toAttemptOptions(Object.values(definition.handlers)[0]?.defaults ?? {});
  const { backoffMs = BACKOFF_MS, backoffMaxMs = Math.max(BACKOFF_MS_MAX, backoffMs) } = defaults;
  const retry = { attemptsMax: (options.retries ?? defaults.retries ?? 0) + 1, backoffMs, backoffMaxMs };
  // All runs of a crash test are the same task, with the same idempotency keys and child ids.
  const taskId = options.context?.taskId ?? (newTaskId() as TaskId);
  const recorded = (options.steps ?? []).map(({ startedAt, finishedAt = startedAt }) => finishedAt);
  const startedAt = recorded.length === 0 ? Date.now() : Math.max(...recorded);
  const start = (crash?: VirtualTaskOptions['crash']) => {
    const childAnswers = new ChildAnswers(options.children ?? {}, taskId);
    return runTrial(definition, payload, { ...options, taskId, startedAt, retry, childAnswers, crash });
  };
  if (crashTest === false) return (await start()).run;
  return runCrashTest(start, crashTest === true ? {} : crashTest);
}

async function runTrial(definition: WorkerDefinition, payload: unknown, options: VirtualTaskOptions): Promise<Trial> {
  const task = new VirtualTask(options);
  const { taskId, childAnswers } = options;
  const { saved: _, ...ended } = await new TestRun(definition, options, { taskId, childAnswers, task }).run(payload);
  const { steps, now, waitingFor, isCancelled } = task;
  const suspension = waitingFor && ({ outcome: 'suspended', waitingFor } as const);
  const replayOptions = { steps, startedAt: now, stopAfter: 0, signals: [], cancelAfter: undefined, crash: undefined };
  return {
    run: { ...ended, steps, elapsedMs: now - options.startedAt, ...suspension },
    writes: task.writes,
    calls: task.calls,
    replay: () =>
      runTrial(definition, payload, {
        ...options,
        ...replayOptions,
        signal: isCancelled ? AbortSignal.abort() : undefined,
      }),
  };
}
