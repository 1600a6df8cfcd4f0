import type { Attempt, Violation } from '../history.ts';
import type { Run, Task } from './task.ts';

/** After this many lost workers a repeatable task may end as `lost`. */
const WORKERS_LOST_MAX = 5;
/** A delay counts from the submitter's clock if the submission reaches the coordinators within this time. */
const DELAY_TOLERANCE_MS = 100;

/** The run that was open when the attempt with this fence was assigned. */
export function findRun({ runs }: Task, fence: number): Run | undefined {
  return runs.find(({ start, end }) => start.zxid <= fence && (end === undefined || fence < end.zxid));
}

/** Checks the handler calls of one task, in order of their start, against its runs. */
export function* checkAttempts(task: Task, attempts: readonly Attempt[]): Generator<Violation> {
  const fail = (rule: string, message: string): Violation => ({ rule, taskId: task.id, message });
  for (const [i, attempt] of attempts.entries()) {
    const previous = attempts[i - 1];
    if (findRun(task, attempt.fence) === undefined) {
      yield fail('finished-once', `started with fence ${attempt.fence}, which was issued after it had finished`);
    }
    if (previous === undefined) continue;
    if (attempt.fence <= previous.fence)
      yield fail('fence', `started with fence ${attempt.fence} after ${previous.fence}`);
    if (previous.wasPaused !== true && (previous.end?.position ?? Number.POSITIVE_INFINITY) > attempt.start.position) {
      yield fail('overlap', `ran on ${previous.process} and ${attempt.process} at the same time`);
    }
  }
  for (const run of task.runs) {
    const own = attempts.filter(({ fence }) => findRun(task, fence) === run);
    for (const [rule, message] of checkRun(task, run, own)) yield fail(rule, message);
  }
}

function* checkRun({ spec }: Task, run: Run, attempts: readonly Attempt[]): Generator<[rule: string, message: string]> {
  const { status } = run;
  const attemptsMax = spec.retry?.attemptsMax ?? 1;
  const isOnce = spec.repeat === 'once';
  if (isOnce && attempts.length > 1) yield ['at-most-once', `started ${attempts.length} times in one run`];
  if (run.failures >= attemptsMax)
    yield ['retry-policy', `was retried after ${run.failures} of ${attemptsMax} allowed failures`];
  if (
    status?.error?.code === 'handler_failed' &&
    attempts.filter(({ outcome }) => outcome === 'threw').length < attemptsMax
  ) {
    yield ['retry-policy', `failed before it had used its ${attemptsMax} attempts: ${status.error.message}`];
  }
  if (status?.outcome === 'lost' && !isOnce && status.attempts <= WORKERS_LOST_MAX) {
    yield ['retry-policy', `ended as lost after ${status.attempts} attempts, although it is repeatable`];
  }
  const last = attempts.at(-1);
  const isWorkflow = spec.work?.kind === 'handler' && spec.work.handler.startsWith('workflow');
  if (
    status?.outcome === 'succeeded' &&
    !isWorkflow &&
    (last?.outcome !== 'returned' || status.result !== `fence ${last.fence}`)
  ) {
    yield ['result', `succeeded with "${status.result}", which is not the result of its last attempt`];
  }
  const delayMs = (spec.notBefore ?? 0) - (spec.submittedAt ?? 0);
  const [first] = attempts;
  if (!run.isRetry && first !== undefined && first.start.atMs < run.start.atMs + delayMs - DELAY_TOLERANCE_MS) {
    yield ['delay', `started ${Math.round(first.start.atMs - run.start.atMs)} ms into a delay of ${delayMs} ms`];
  }
  yield* checkCheckpoints(attempts);
}

/** An attempt receives the last acknowledged checkpoint of its run or a later one, and none of another run. */
function* checkCheckpoints(attempts: readonly Attempt[]): Generator<[rule: string, message: string]> {
  for (const [i, { fence, restoredFence }] of attempts.entries()) {
    const earlier = attempts.slice(0, i);
    const acknowledged = earlier.findLast(({ saved }) => saved !== undefined)?.fence ?? 0;
    const isOfThisRun = restoredFence === undefined || earlier.some((attempt) => attempt.fence === restoredFence);
    if (isOfThisRun && (restoredFence ?? 0) >= acknowledged) continue;
    yield [
      'checkpoint',
      `fence ${fence} received the checkpoint of ${restoredFence}; the last saved in its run is ${acknowledged}`,
    ];
  }
}
