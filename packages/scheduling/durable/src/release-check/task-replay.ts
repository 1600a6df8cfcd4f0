import { TIMED_OUT, withTimeout } from '@reeve/base/async';
import { quoteValue, ReeveError, toAttemptOptions } from '@reeve/sdk-core/in-handler';
import { applyHandlerDefaults, FALLBACK_HANDLER } from '@reeve/tasks';
import type { HostedHandler } from '../hosts/run-handler.ts';
import { collectRunOptions } from '../hosts/run-options.ts';
import type { CheckedJournal, CheckedTask, ReadChild } from './checked-task.ts';
import { DryRun, type DryRunOptions, type RemoteCode } from './dry-run.ts';
import { describeCall, judgeReplay } from './judge-replay.ts';
import type { ReplayReport } from './release-report.ts';
import { toHandlerWork, toRunMessage } from './task-checker.ts';
import { SEVERITIES } from './verdict.ts';

export { type DeclaredHandler, type FromCode, toRemoteCode } from './remote-code.ts';

/** As long as a worker waits for a branch that is busy outside steps. */
const BRANCH_MS = 2_000;
const MIDDLEWARE_MS_MAX = 1_000;

export interface TaskReplayOptions extends Pick<DryRunOptions, 'awaitIdle'> {
  readonly handlers: ReadonlyMap<string, HostedHandler | RemoteCode>;
  readonly readChild: ReadChild;
  /** Whether the steps without a record run, and a plain handler, which has no records. */
  readonly runsSteps: boolean;
  readonly onOutput: (text: string) => void;
}

/** Runs one task from its records. The task's timeout does not apply, so that a debugger can pause it. */
export async function replayTask(
  task: CheckedTask,
  { handlers, ...options }: TaskReplayOptions,
): Promise<ReplayReport> {
  const { taskId } = task;
  const name = toHandlerWork(task.spec).handler;
  const used = handlers.has(name) ? name : FALLBACK_HANDLER;
  const handler = handlers.get(used);
  if (handler === undefined) throw invalid(`The files have no handler ${quoteValue(name)}.`);
  const isDurable =
    'attach' in handler ? handler.isDurable : collectRunOptions(new Map([[used, handler]]))[used]?.durable === true;
  if (!isDurable && task.journal !== undefined) throw invalid(`The handler ${quoteValue(name)} is no longer durable.`);
  const known = { taskId, handler: name, replayed: 0, ran: [] };
  if (!isDurable && !options.runsSteps) return { ...known, end: 'stopped', before: 'handler' };
  const spec = applyHandlerDefaults(task.spec, toAttemptOptions(handler.defaults ?? {}));
  const message = { ...toRunMessage({ ...task, spec }), workerId: 'replay', hasJournal: isDurable };
  const journal = task.journal ?? toEmptyJournal(task);
  const run = new DryRun({ handler, message, journal, retry: spec.retry, ...options });
  run.start();
  await drive(run);
  const observed = run.observe();
  const { problem } = run.children;
  const verdict = judgeReplay(observed);
  const report: ReplayReport = {
    ...known,
    replayed: journal.calls.filter(({ id, order }) => order !== undefined && observed.reached.has(id)).length,
    ran: [...run.ran.values()],
    ...(SEVERITIES[verdict.kind] === 'finding' && { difference: verdict.message }),
    ...toEnd(run),
  };
  await run.stop(MIDDLEWARE_MS_MAX);
  if (problem !== undefined) throw invalid(`Task ${taskId} cannot be replayed: ${problem}.`);
  return report;
}

/** Resolves when the handler has ended, or cannot get further without an effect or a wait. */
async function drive(run: DryRun): Promise<void> {
  for (await run.settle(); run.ending === undefined && run.children.problem === undefined; await run.settle()) {
    if (run.held !== undefined && run.isComplete) return;
    const isBusy = run.observe().end === 'busy' && run.held === undefined;
    const progress = await withTimeout(run.awaitProgress(), BRANCH_MS);
    if (progress === TIMED_OUT && !run.endPauses() && !isBusy) return;
  }
}

function toEnd({ ending, held }: DryRun): Pick<ReplayReport, 'end' | 'result' | 'error' | 'before'> {
  if (ending?.kind === 'succeeded') return { end: 'succeeded', result: ending.result };
  if (ending !== undefined && ending.wake === undefined)
    return { end: ending.retry === 'later' ? 'deferred' : 'failed', error: ending.error };
  if (held?.kind === 'change') return { end: 'stopped', before: `request ${quoteValue(held.name)}` };
  return held === undefined ? { end: 'waiting' } : { end: 'stopped', before: describeCall(held) };
}

function toEmptyJournal({ spec: { submittedAt } }: CheckedTask): CheckedJournal {
  const record = { submittedAt, firstRun: 0, run: 0 };
  return { record, entries: [], calls: [], links: [], childRun: 0, isCancelled: false, lastAttemptEndedAt: 0 };
}

function invalid(message: string): ReeveError {
  return new ReeveError({ code: 'invalid_argument' }, message);
}
