import { decodeValue, encodeValue } from '@reeve/base/values';
import { type JournalEntry, newTaskId, type TaskId, type WorkerDefinition } from '@reeve/sdk';
import { convertEntry, isStepEntry, toAttemptOptions } from '@reeve/sdk-core/in-handler';
import { ChildAnswers } from './child-answers.ts';
import { runCrashTest, type Trial } from './crash-test.ts';
import type { DurableRun, RunDurableOptions } from './durable-run-types.ts';
import { TestRun } from './test-run.ts';
import { VirtualTask, type VirtualTaskOptions } from './virtual-task.ts';

const BACKOFF_MS = 1_000;
const BACKOFF_MS_MAX = 60_000;

/** The entries that record the order of a run, by its visible steps, so that a test can continue the task from those. */
const orderEntries = new WeakMap<readonly JournalEntry[], readonly JournalEntry[]>();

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
  const steps = options.steps && listAllEntries(options.steps);
  const recorded = (options.steps ?? []).map(({ startedAt, finishedAt = startedAt }) => finishedAt);
  const startedAt = recorded.length === 0 ? Date.now() : Math.max(...recorded);
  const context = { submittedAt: options.steps?.[0]?.startedAt ?? startedAt, ...options.context };
  const common = { ...options, context, steps, taskId, startedAt, retry };
  const start = (crash?: VirtualTaskOptions['crash'], probe?: VirtualTaskOptions['probe']) => {
    const childAnswers = new ChildAnswers(options.children ?? {}, taskId);
    return runTrial(definition, payload, { ...common, childAnswers, crash, probe });
  };
  if (crashTest === false) return (await start()).run;
  return runCrashTest(start, crashTest === true ? {} : crashTest);
}

async function runTrial(definition: WorkerDefinition, payload: unknown, options: VirtualTaskOptions): Promise<Trial> {
  const task = new VirtualTask(options);
  const { taskId, childAnswers } = options;
  const { saved: _, ...ended } = await new TestRun(definition, options, { taskId, childAnswers, task }).run(payload);
  const { steps, now, waitingFor, isCancelled, rejectedSignals, restarts, charges } = task;
  const suspension = waitingFor && ({ outcome: 'suspended', waitingFor } as const);
  const replayOptions = { steps, startedAt: now, stopAfter: 0, signals: [], cancelAfter: undefined, crash: undefined };
  return {
    run: {
      ...ended,
      steps: toVisibleSteps(steps),
      elapsedMs: now - options.startedAt,
      ...suspension,
      ...(restarts.length > 0 && { restarts: restarts.map((payload) => decodeValue(payload, 'payload')) }),
      ...(charges.length > 0 && { charges }),
      ...(rejectedSignals.length > 0 && { rejectedSignals }),
    },
    writes: task.writes,
    calls: task.calls,
    earlierCalls: task.earlierCalls,
    changedChildren: [...childAnswers.changed],
    replay: () =>
      runTrial(definition, payload, {
        ...options,
        ...replayOptions,
        restarts,
        signal: isCancelled ? AbortSignal.abort() : undefined,
      }),
  };
}

function toVisibleSteps(entries: readonly JournalEntry[]): readonly JournalEntry[] {
  // A test that continues these steps may run other code.
  const visible = entries.filter(isStepEntry).map(({ takenOver: _, ...entry }) => convertEntry(entry, decodeValue));
  orderEntries.set(
    visible,
    entries.filter((entry) => !isStepEntry(entry)),
  );
  return visible;
}

/** Returns the `steps` of a run as they are stored, with the hidden entries. */
export function listAllEntries(steps: readonly JournalEntry[]): readonly JournalEntry[] {
  return [...steps.map((entry) => convertEntry(entry, encodeValue)), ...(orderEntries.get(steps) ?? [])];
}
