import { isDeepStrictEqual } from 'node:util';
import { CodedError, messageOf } from '@reeve/base';
import { encodeValue } from '@reeve/base/values';
import { isStepEntry } from '@reeve/sdk-core/in-handler';
import type { CrashTestOptions, DurableRun } from './durable-run-types.ts';
import { StepProbe } from './step-probe.ts';
import type { Crash, JournalWrite } from './virtual-task.ts';
import { awaitClockChange } from './virtual-time.ts';

/** One run of a durable handler to its end. */
export interface Trial {
  readonly run: DurableRun;
  readonly writes: readonly JournalWrite[];
  /** For each attempt, the steps, waits and children that the handler reached. */
  readonly calls: readonly (readonly string[])[];
  /** The `calls` of each run that has ended with a restart. */
  readonly earlierCalls: readonly (readonly (readonly string[])[])[];
  /** The keys of the children whose payload differed between attempts. */
  readonly changedChildren: readonly string[];
  /** Runs the handler again on the journal as this trial left it. */
  replay(): Promise<Trial>;
}

interface CrashTestFacts {
  readonly code: 'crash_test_failed';
  readonly reason: 'result_differs' | 'steps_unstable' | 'verify_failed';
  /** The crash that revealed the problem. Absent if a plain replay did. */
  readonly crash?: { readonly step: string; readonly when: Crash['when'] };
}

class CrashTestError extends CodedError<CrashTestFacts> {}

/** A coin flip outside a step goes unnoticed once in 2^30 tests. Replays are cheap, because they execute no step. */
const REPLAYS = 30;
/** How often a differing result has to recur. Otherwise it comes from randomness inside a step, which is allowed. */
const CONFIRMATIONS = 15;

const OUTSIDE_STEP_ADVICE =
  'Code outside steps runs again on every replay. Move random values, clock reads and I/O into a step, and pass data out of a step only by returning it.';

/** Runs a handler without a crash, and then once for each possible crash. Returns the first run. @throws CrashTestError */
export async function runCrashTest(
  start: (crash?: Crash, probe?: StepProbe) => Promise<Trial>,
  { setup, verify }: CrashTestOptions,
): Promise<DurableRun> {
  const runTrial = async (crash?: Crash, probe?: StepProbe) => {
    await setup?.();
    const trial = await start(crash, probe);
    try {
      await verify?.(trial.run);
    } catch (cause) {
      throw failure('verify_failed', crash, { message: `verify() threw: ${messageOf(cause)}`, cause });
    }
    return trial;
  };
  const baseline = await runTrial();
  const { error } = baseline.run;
  if (error?.code === 'step_duplicate') throw failure('steps_unstable', undefined, { message: error.message });
  await awaitClockChange();
  await checkReplays(baseline, { count: REPLAYS });
  const crashes = baseline.writes.filter(isStepEntry).flatMap((write): Crash[] => [
    { ...write, when: 'before' },
    { ...write, when: 'after' },
  ]);
  const suspects: Crash[] = [];
  for (const crash of crashes) {
    const probe = crash.when === 'before' ? new StepProbe({ confirms: false }) : undefined;
    const trial = await runTrial(crash, probe);
    await checkReplays(trial, { count: 1, crash });
    if (await differsEveryTime({ baseline, trial, runTrial, crash })) {
      const advice =
        crash.when === 'before'
          ? 'The crash makes that step run twice, so make it idempotent with its idempotencyKey.'
          : OUTSIDE_STEP_ADVICE;
      const message = `the handler ${describe(trial.run)}. Without a crash it ${describe(baseline.run)}. ${advice}`;
      throw failure('result_differs', crash, { message });
    }
    if (probe?.difference !== undefined) suspects.push(crash);
  }
  for (const crash of suspects) {
    await setup?.();
    await checkClosure(crash, start);
  }
  // Leaves the fakes as an ordinary run does.
  if (suspects.length > 0 && setup !== undefined) await runTrial();
  return { ...baseline.run, crashes: crashes.length };
}

/** Checks that a step does not depend on a variable that has another value after the crash. */
async function checkClosure(crash: Crash, start: (crash: Crash, probe: StepProbe) => Promise<Trial>): Promise<void> {
  const probe = new StepProbe({ confirms: true });
  await start(crash, probe);
  if (probe.difference === undefined) return;
  const { before, after } = probe.difference;
  const message = `it ${after.slice(0, 200)}. Before the crash it ${before.slice(0, 200)}, so it uses a variable that a replay does not restore. ${OUTSIDE_STEP_ADVICE}`;
  throw failure('result_differs', crash, { message });
}

/** Checks that every attempt of a trial, and every replay of its journal, takes the same path to the same result. */
async function checkReplays(trial: Trial, { count, crash }: { count: number; crash?: Crash }): Promise<void> {
  const unstable = (problem: string) =>
    failure('steps_unstable', crash, { message: `the steps are not stable: ${problem}. ${OUTSIDE_STEP_ADVICE}` });
  const last = new Set(trial.calls.at(-1));
  const [dropped] = [...trial.earlierCalls, trial.calls].flatMap((attempts) => {
    const reached = new Set(attempts.at(-1));
    return attempts.flat().filter((name) => !reached.has(name));
  });
  if (dropped !== undefined) throw unstable(`one attempt reached ${quote(dropped)}, and a later one did not`);
  let order: readonly string[] | undefined;
  for (let index = 0; index < count; index += 1) {
    const replay = await trial.replay();
    const calls = replay.calls.at(-1) ?? [];
    const reached = new Set(calls);
    const added = calls.find((name) => !last.has(name));
    if (added !== undefined) throw unstable(`a replay reached ${quote(added)}, and the first run did not`);
    const skipped = [...last].find((name) => !reached.has(name));
    if (skipped !== undefined) throw unstable(`the first run reached ${quote(skipped)}, and a replay did not`);
    // Parallel steps finish in any order when they execute, so only replays are compared by order.
    order ??= calls;
    const moved = order.find((name, position) => calls[position] !== name);
    if (moved !== undefined) throw unstable(`two replays reached ${quote(moved)} at different positions`);
    const [changed] = replay.changedChildren;
    if (changed !== undefined) throw unstable(`a replay submitted child ${quote(changed)} with another payload`);
    if (haveSameOutcome(replay, trial)) continue;
    const message = `a replay of the same steps ${describe(replay.run)}, but the first run ${describe(trial.run)}. ${OUTSIDE_STEP_ADVICE}`;
    throw failure('result_differs', crash, { message });
  }
}

interface Comparison {
  readonly baseline: Trial;
  readonly trial: Trial;
  readonly crash: Crash;
  readonly runTrial: (crash?: Crash) => Promise<Trial>;
}

async function differsEveryTime({ baseline, trial, crash, runTrial }: Comparison): Promise<boolean> {
  if (haveSameOutcome(trial, baseline)) return false;
  for (let index = 0; index < CONFIRMATIONS; index += 1) {
    if (!haveSameOutcome(await runTrial(), baseline) || haveSameOutcome(await runTrial(crash), baseline)) return false;
  }
  return true;
}

function haveSameOutcome(one: Trial, other: Trial): boolean {
  const toOutcome = ({ run: { outcome, result, error } }: Trial) => [
    outcome,
    encodeValue(result, 'result'),
    error?.code,
    error?.message,
  ];
  return isDeepStrictEqual(toOutcome(one), toOutcome(other));
}

function describe({ outcome, result, error }: DurableRun): string {
  if (outcome === 'succeeded') return `returned ${String(JSON.stringify(encodeValue(result, 'result'))).slice(0, 200)}`;
  return outcome === 'failed' ? `failed with ${quote(error?.message ?? '')}` : `was ${outcome}`;
}

function quote(text: string): string {
  return JSON.stringify(text.slice(0, 200));
}

function failure(
  reason: CrashTestFacts['reason'],
  crash: Crash | undefined,
  { message, ...options }: { readonly message: string; readonly cause?: unknown },
): CrashTestError {
  const facts = {
    code: 'crash_test_failed',
    reason,
    ...(crash && { crash: { step: crash.name, when: crash.when } }),
  } as const;
  const prefix = crash === undefined ? '' : `with a crash ${crash.when} step ${quote(crash.name)} was recorded, `;
  return new CrashTestError(facts, `Crash test failed: ${prefix}${message}`, options);
}
