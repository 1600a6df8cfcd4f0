import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { describeProgress, describeState, describeStatus, paintState } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import type { PublishedChange, Reeve, TaskChange, TaskId } from '@reeve/sdk';
import { taskIdOf } from '@reeve/sdk/requests';
import { formatValue } from '@reeve/tasks/value-text';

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
      } else if (ids.length === 0 || change.at > armedAt || open.has(change.taskId)) await showChange(output, change);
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

async function showChange(
  output: Output,
  change: Exclude<TaskChange | PublishedChange, { readonly kind: 'armed' }>,
): Promise<void> {
  await output.show(change, () =>
    formatLine({ at: change.at, taskId: change.taskId, ...describeChange(change, output) }),
  );
}

interface ChangeText {
  readonly what: string;
  readonly note: string;
}

const WAITING_REASONS = { submitted: 'submitted', released: 'requeued from its worker', redriven: 'retried manually' };

function describeChange(
  change: Exclude<TaskChange | PublishedChange, { readonly kind: 'armed' }>,
  { colors }: Output,
): ChangeText {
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
  const time = new Date(at).toTimeString().slice(0, 8);
  return `${time}  ${taskId}  ${what}${note === '' ? '' : `  ${note}`}`;
}
