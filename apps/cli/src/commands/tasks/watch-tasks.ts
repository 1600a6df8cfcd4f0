import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import {
  describeProgress,
  describeState,
  describeStatus,
  formatClock,
  inOneLine,
  paintState,
} from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import type { PublishedChange, Reeve, TaskChange, TaskId, TaskReport } from '@reeve/sdk';
import { taskIdOf } from '@reeve/sdk/requests';
import { numberAttempt } from '@reeve/tasks/resumptions';
import { formatValue } from '@reeve/tasks/value-text';

const READ_TIMEOUT_MS = 2_000;
const WAITING_REASONS = { submitted: 'submitted', released: 'requeued', redriven: 'retried manually' };
/** The ends of an attempt that are not failures, by error code. */
const ATTEMPT_ENDS: ReadonlyMap<string, string> = new Map([
  ['worker_lost', 'lost its worker'],
  ['worker_stopped', 'was stopped by its worker'],
  ['deferred', 'was deferred'],
]);

export async function watchTasks(context: Context, ids: readonly string[]): Promise<ExitCode> {
  const { output, signal } = context;
  const open = new Set(ids.map(taskIdOf));
  let armedAt = 0;
  return withReeve(context, async (reeve) => {
    const taskIds = ids.length === 0 ? {} : { taskIds: [...open] };
    for await (const change of reeve.watch({ ...taskIds, progress: true, published: true, signal })) {
      if (change.kind === 'armed') {
        if (ids.length === 0) output.note(output.colors.dim('Watching all tasks. Press Ctrl-C to stop.'));
        armedAt = change.at;
        await showStates(reeve, output, open);
      } else if (ids.length === 0 || change.at > armedAt || open.has(change.taskId))
        await showChange(context, reeve, change);
      if (change.kind === 'finished') open.delete(change.taskId);
      if (ids.length > 0 && open.size === 0) return EXIT_CODES.ok;
    }
    return output.gone.aborted ? EXIT_CODES.ok : EXIT_CODES.interrupted;
  });
}

/** Prints the initial state of each task, and stops tracking the finished ones. */
async function showStates(reeve: Reeve, output: Output, open: Set<TaskId>): Promise<void> {
  for (const taskId of [...open]) {
    const task = await reeve.task(taskId).describe();
    await output.show({ kind: 'state', ...task }, () =>
      formatLine({
        at: Date.now(),
        taskId,
        what: paintState(task.state, output.colors)(task.state),
        note: describeState(task),
      }),
    );
    if (task.status !== undefined) open.delete(taskId);
  }
}

type Change = Exclude<TaskChange | PublishedChange, { readonly kind: 'armed' }>;

async function showChange({ output, signal }: Context, reeve: Reeve, change: Change): Promise<void> {
  if (output.format === 'json') return output.json(change);
  const { what, note } = describeChange(change, output);
  // The change does not say why a task is back in its queue. If the task is gone or unreadable, neither does the line.
  const isRequeue = change.kind === 'waiting' && change.reason === 'released';
  const read = () => reeve.task(change.taskId).describe({ signal, timeoutMs: READ_TIMEOUT_MS });
  const cause = isRequeue ? await read().then(describeRequeue, () => undefined) : undefined;
  await output.line(formatLine({ at: change.at, taskId: change.taskId, what, note: cause ?? note }));
}

/** Says how the attempt ended that put a task back into its queue. The task may have started or finished since. */
export function describeRequeue(task: TaskReport): string | undefined {
  if (task.retry?.suspended !== undefined) return withReason('suspended', task);
  const last = task.attempts.findLast(({ attempt }) => attempt !== task.status?.attempts);
  if (last === undefined) return undefined;
  const error = last.message === undefined ? last.code : `${last.code}: ${inOneLine(last.message)}`;
  const end = ATTEMPT_ENDS.get(last.code) ?? `failed with ${error}`;
  return withReason(`attempt ${numberAttempt(task, last.attempt)} ${end}`, task);
}

function withReason(text: string, { state, reason }: TaskReport): string {
  return state === 'waiting' && reason !== undefined ? `${text}; ${reason.message}` : text;
}

interface ChangeText {
  readonly what: string;
  readonly note: string;
}

function describeChange(change: Change, { colors }: Output): ChangeText {
  switch (change.kind) {
    case 'waiting':
      return { what: colors.yellow('waiting'), note: WAITING_REASONS[change.reason] };
    case 'assigned':
      return { what: colors.blue('assigned'), note: `to ${change.workerId}` };
    case 'cancel_requested':
      return { what: colors.dim('cancel requested'), note: '' };
    case 'published':
      return { what: colors.blue('published'), note: formatValue(change.published) };
    case 'progress':
      return { what: colors.blue('running'), note: describeProgress(change) };
    case 'finished':
      return {
        what: paintState(change.status.outcome, colors)(change.status.outcome),
        note: describeStatus(change.status),
      };
  }
}

function formatLine({ at, taskId, what, note }: ChangeText & { readonly at: number; readonly taskId: TaskId }): string {
  return `${formatClock(at)}  ${taskId}  ${what}${note === '' ? '' : `  ${note}`}`;
}
