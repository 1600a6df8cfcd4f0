import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { formatElapsed } from '@reeve/command/input/duration';
import { readPayload } from '@reeve/command/input/json-input';
import { localIdentity } from '@reeve/command/input/local-identity';
import { describeState, paintState, withThousands } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import { type Column, renderTable } from '@reeve/command/output/table';
import type { RetryFlags, RetryResult, StepSummary, WorkflowReport } from '@reeve/sdk';
import { defined } from '../../input/defined.ts';
import type { Pairs } from '../../input/pairs.ts';
import type { Retain } from '../../input/retain.ts';
import { readUncheckedWorkflow, readWorkflow } from '../../input/workflow-file.ts';
import { formatRetryPlan } from '../../output/retry-plan.ts';
import { describeWait } from '../../output/steps.ts';
import { awaitTask } from '../submit/await-task.ts';
import { waitForElection } from '../submit/election-wait.ts';
import { toSubmittedId } from '../submit/submitted-id.ts';
import { pickRetryFlags } from '../tasks/retry-flags.ts';

/** The parsed flags of `reeve workflows submit`. */
export interface RawSubmitWorkflow {
  readonly input?: string;
  readonly name?: string;
  readonly queue?: string;
  readonly timeout?: number;
  readonly retain?: Retain;
  readonly startWithin?: number;
  readonly deadline?: number;
  readonly tag?: Pairs;
  readonly fairnessKey?: string;
  readonly id?: string;
  readonly wait?: true;
  readonly waitTimeout?: number;
}

/** The parsed flags of `reeve workflows retry`. */
export interface RawRetryWorkflow extends RetryFlags {
  readonly file?: string;
  readonly dryRun?: true;
}

export async function submitWorkflow(context: Context, file: string, raw: RawSubmitWorkflow): Promise<ExitCode> {
  const { signal, output } = context;
  const { name, workflow } = await readWorkflow(file, { name: raw.name, warn: output.warn });
  const input = raw.input === undefined ? undefined : await readPayload(raw.input, process.stdin, '--input');
  const { queue, timeout: timeoutMs, tag: tags, fairnessKey, id, startWithin, deadline, retain } = raw;
  const options = { ...defined({ queue, timeoutMs, tags, fairnessKey, id, startWithin, deadline, retain }), signal };
  const isWaiting = raw.wait === true || raw.waitTimeout !== undefined;
  return withReeve(
    context,
    async (reeve) => {
      const task = await reeve.workflows.submit(name, workflow, input, options);
      if (isWaiting) return awaitTask(context, { task, wait: { signal, timeoutMs: raw.waitTimeout } });
      await output.show(toSubmittedId(task), () => task.taskId);
      return EXIT_CODES.ok;
    },
    waitForElection(context),
  );
}

export async function getWorkflow(context: Context, id: string): Promise<void> {
  const { output, signal } = context;
  const report = await withReeve(context, (reeve) => reeve.workflows.get(id, { signal }));
  await output.show(report, () => formatWorkflow(report, output));
}

export async function retryWorkflow(
  context: Context,
  id: string,
  { file, dryRun, ...flags }: RawRetryWorkflow,
): Promise<void> {
  const { output, signal } = context;
  // The name of the file does not matter, because the workflow keeps its own.
  const { workflow } =
    file === undefined ? {} : await readUncheckedWorkflow(file, { name: 'workflow', warn: output.warn });
  const options = { signal, workflow, dryRun, by: localIdentity(), ...pickRetryFlags(flags) };
  const result: RetryResult = await withReeve(context, (reeve) => reeve.workflows.retry(id, options));
  const [done, head] = dryRun ? ['can be retried', `${id} can be retried`] : ['waiting again', `Retrying ${id}`];
  await output.show({ ...result, done }, () => head + formatRetryPlan(result));
}

function formatWorkflow({ name, task, steps }: WorkflowReport, output: Output): string {
  const paint = paintState(task.state, output.colors);
  const note = describeState(task);
  const head = `${name} ${task.taskId}  ${paint(task.state)}${note === '' ? '' : `  ${note}`}`;
  return `${head}\n\n${renderTable(buildColumns(output), steps, output)}`;
}

function buildColumns({ colors }: Output): readonly Column<StepSummary>[] {
  const paint = ({ state }: StepSummary) => {
    if (state === 'open' || state === 'skipped') return colors.dim;
    return paintState(state, colors);
  };
  return [
    { head: 'STEP', text: ({ name }) => name },
    { head: 'AFTER', text: formatDependencies, widthMax: 30 },
    { head: 'STATE', text: formatState, paint },
    { head: 'TOOK', text: formatElapsed, align: 'right' },
    { head: 'TASKS', text: formatTasks },
    { head: 'NOTE', text: formatNote },
  ];
}

function formatDependencies({ after, afterAny = [], fallbackFor, undoes }: StepSummary): string {
  if (undoes !== undefined) return `undoes ${undoes}`;
  const others = after.filter((name) => name !== fallbackFor && !afterAny.includes(name));
  const parts = [fallbackFor && `fallback for ${fallbackFor}`, afterAny.join(' or '), ...others];
  return parts.filter(Boolean).join(', ') || '-';
}

function formatState({ state, mayFail, undone, kept, cancelled }: StepSummary): string {
  const remarks = [state === 'failed' && mayFail && 'allowed', kept && 'kept', undone && 'undone'];
  return [cancelled ? 'cancelled' : state, ...remarks].filter(Boolean).join(', ');
}

/** Shows the id of a single task, or the number of tasks in each state. */
function formatTasks({ tasks, taskId }: StepSummary): string {
  const counts = Object.entries(tasks);
  const all = counts.reduce((sum, [, number]) => sum + number, 0);
  if (all <= 1) return taskId ?? '-';
  return counts.map(([state, number]) => `${withThousands(number)} ${state}`).join(', ');
}

function formatNote({ message = '', tasks, taskId, wakeAt, signals }: StepSummary): string {
  if (wakeAt !== undefined || signals !== undefined)
    return [describeWait({ wakeAt, signals }, Date.now()), message].filter(Boolean).join('; ');
  const isOneOfMany = message !== '' && Object.values(tasks).reduce((sum, number) => sum + number, 0) > 1;
  return isOneOfMany ? `${taskId}: ${message}` : message;
}
