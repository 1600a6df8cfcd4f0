import { formatDuration } from '@reeve/base';
import { type Context, withReeve } from '@reeve/command/context';
import { type Detail, renderDetails } from '@reeve/command/output/details';
import {
  describeBlob,
  describeState,
  describeWork,
  formatTime,
  paintState,
  tagsText,
} from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import type { TaskReport, TaskSteps } from '@reeve/sdk';
import { taskIdOf } from '@reeve/sdk/requests';
import { toTaskProgress } from '@reeve/tasks';
import { toDeadlineTimes } from '@reeve/tasks/deadlines';
import { numberAttempt, splitAttempts } from '@reeve/tasks/resumptions';
import { describeCauses } from '@reeve/tasks/task-error';
import { formatValue } from '@reeve/tasks/value-text';
import { formatPendingSignals, renderSteps } from '../../output/steps.ts';
import { listDemands } from '../../output/task-settings.ts';

/** `steps` and `signals` are present only if the task has some. */
interface TaskDetails extends TaskReport {
  readonly steps?: TaskSteps['entries'];
  readonly signals?: TaskSteps['signals'];
}

/** `reeve tasks get`. */
export async function getTask(context: Context, id: string): Promise<void> {
  const { output, signal } = context;
  const taskId = taskIdOf(id);
  const [report, { entries: steps, signals }] = await withReeve(context, (reeve) => {
    const task = reeve.task(taskId);
    return Promise.all([task.describe({ signal }), task.steps({ signal })]);
  });
  const details: TaskDetails = {
    ...report,
    ...(steps.length > 0 && { steps }),
    ...(signals.length > 0 && { signals }),
  };
  await output.show(details, () => {
    const now = Date.now();
    const table =
      steps.length === 0 ? [] : [renderSteps(steps, output, { now, isFinished: report.status !== undefined })];
    return [formatReport(details, output, now), ...table].join('\n\n');
  });
}

/** Formats the details of a task. */
export function formatReport(task: TaskDetails, output: Pick<Output, 'colors'>, now: number): string {
  const { spec, state, status } = task;
  const error = status === undefined ? task.retry?.lastError : status.error;
  const note = describeState(task);
  const painted = paintState(state, output.colors)(state);
  const details: readonly Detail[] = [
    ['task', task.taskId],
    ['state', note === '' ? painted : `${painted}  ${note}`],
    ['archived', task.archived && 'yes; a retry submits a new task'],
    ['cancel', task.cancel === undefined ? undefined : 'requested'],
    ['unread signals', formatPendingSignals(task.signals ?? [], now)],
    [spec.work.kind, describeWork(spec)],
    ['queue', spec.priority === 0 ? spec.queue : `${spec.queue}, priority ${spec.priority}`],
    ['restarts', spec.restarted && `${spec.restarted.count}`],
    ['keys', spec.keys?.join(', ')],
    [
      'cost',
      spec.cost &&
        Object.entries(spec.cost)
          .map(([key, amount]) => `${key}=${amount}`)
          .join(', '),
    ],
    ['fairness key', spec.fairnessKey],
    ['encryption key', spec.encryptionKeyId],
    ['unique', formatUnique(spec.unique)],
    ['tags', tagsText(spec.tags)],
    ...listDemands(spec),
    ['shard', spec.shard && `${spec.shard.index} of ${spec.shard.count}, counted from 0`],
    ['submitted', formatTime(spec.submittedAt, now)],
    ['by', spec.by],
    ['parent', spec.parent],
    ['retry of', spec.retryOf],
    ['retried', retriedText(task, now)],
    ['not before', spec.notBefore > now ? formatTime(spec.notBefore, now) : undefined],
    ...listDeadlines(task, now),
    ['policy', formatPolicy(task)],
    ['attempts', formatAttempts(task)],
    ['history', formatHistory(task, now)],
    ['finished', status === undefined ? undefined : formatTime(status.finishedAt, now)],
    ['worker', status?.workerId === undefined ? undefined : formatWorker(status)],
    ['open waits', waitsText(task)],
    ['published', task.published === undefined ? undefined : formatValue(task.published, 2)],
    ['result', status?.result === undefined ? undefined : formatValue(status.result, 2)],
    ['result', status?.resultBlob && `${describeBlob(status.resultBlob)}\nAdd --result to print all of it.`],
    [
      'hosts',
      error?.hosts &&
        Object.entries(error.hosts)
          .map(([host, { outcome }]) => `${host}  ${outcome}`)
          .join('\n'),
    ],
    ['error code', error?.errorCode],
    ['caused by', (error && describeCauses(error).join('\n')) || undefined],
    [status?.error?.stdoutTruncated ? 'stdout (tail)' : 'stdout', status?.error?.stdout || undefined],
    [status?.error?.stderrTruncated ? 'stderr (tail)' : 'stderr', status?.error?.stderr || undefined],
    ['stack', status?.error?.stack],
  ];
  return renderDetails(details, output);
}

/** Shows the time of each deadline that the task can still miss, and its own retention. */
function listDeadlines({ spec, state, retry, status }: TaskReport, now: number): readonly Detail[] {
  const { startBy, finishBy } = toDeadlineTimes(spec);
  const format = (ms: number | undefined, at: number | undefined) =>
    ms === undefined ? undefined : `${formatDuration(ms)}${at === undefined ? '' : `, until ${formatTime(at, now)}`}`;
  return [
    ['start within', format(spec.startWithinMs, state === 'waiting' && !retry?.attempts ? startBy : undefined)],
    ['deadline', format(spec.deadlineMs, status === undefined ? finishBy : undefined)],
    [
      'retain',
      spec.retainMs &&
        Object.entries(spec.retainMs)
          .map(([outcome, ms]) => `${outcome} ${formatDuration(ms)}`)
          .join(', '),
    ],
  ];
}

function formatUnique(unique: TaskReport['spec']['unique']): string | undefined {
  if (unique === undefined) return undefined;
  if (unique.debounceMs !== undefined) return `${unique.key}, debounced for ${formatDuration(unique.debounceMs)}`;
  const among = unique.scope === 'all' ? ', across all handlers' : '';
  const until = unique.while === 'waiting' ? ', while waiting' : '';
  const latest = unique.latestOnly ? ', latest only' : '';
  return `${unique.key}${among}${until}${latest}${unique.forMs === undefined ? '' : `, for at least ${formatDuration(unique.forMs)}`}`;
}

function formatPolicy({ spec }: TaskReport): string {
  const { attemptsMax, backoffMs } = spec.retry;
  const retries =
    attemptsMax === 1 ? 'no retries' : `${attemptsMax} attempts, initial backoff ${formatDuration(backoffMs)}`;
  const repeat = spec.repeat === 'once' ? ['at most once'] : [];
  const timeout = spec.timeoutMs === 0 ? [] : [`timeout ${formatDuration(spec.timeoutMs)}`];
  const order = spec.keepOrder ? ['keeps its order'] : [];
  return [retries, ...timeout, ...repeat, ...order].join(', ');
}

function waitsText({ waits }: TaskReport): string | undefined {
  return waits?.map(({ name, signals }) => `${name} (${signals.join(' or ')})`).join('\n');
}

function retriedText({ retried }: TaskReport, now: number): string | undefined {
  if (retried === undefined) return undefined;
  return `${formatTime(retried.at, now)}${retried.by === undefined ? '' : `, by ${retried.by}`}`;
}

/** One line per finished attempt. Omitted if the final status already describes the only attempt. */
function formatHistory(task: TaskReport, now: number): string | undefined {
  const { attempts, status } = task;
  if (attempts.length === 0 || (status !== undefined && attempts.length === 1)) return undefined;
  const lines = attempts.map((past) => {
    const { attempt, startedAt, endedAt, code, message } = past;
    const took = startedAt === undefined ? '' : `, took ${formatDuration(Math.max(0, endedAt - startedAt))}`;
    return `${numberAttempt(task, attempt)}  ${formatTime(endedAt, now)}${took}  ${formatWorker(past)}  ${code}${message === undefined ? '' : `: ${message}`}`;
  });
  return lines.join('\n');
}

/** Includes the host and release, because the worker may no longer exist. */
function formatWorker({ workerId, host, release }: Partial<TaskReport['attempts'][number]>): string {
  const on = host === undefined || workerId?.startsWith(host) ? '' : ` on ${host}`;
  return `${workerId}${on}${release === undefined ? '' : `, release ${release}`}`;
}

function formatAttempts(task: TaskReport): string {
  const { status, retry } = task;
  const { attempts, resumptions } = splitAttempts(task);
  const lastError = status === undefined ? retry?.lastError : undefined;
  const progress = toTaskProgress(retry);
  const deferrals = status?.deferrals ?? progress.deferrals;
  const parts = [
    attempts,
    resumptions > 0 && `resumed ${resumptions === 1 ? 'once' : `${resumptions} times`}`,
    deferrals > 0 && `${deferrals} deferred`,
    progress.crashes > 0 && `${progress.crashes} lost with their worker`,
    lastError !== undefined &&
      `${progress.lastEnd === 'deferral' ? 'last deferral' : 'last error'}: ${lastError.message}`,
  ];
  return parts.filter((part) => part !== false).join(', ');
}
