import type { WorkflowReport, WorkflowStep } from '@reeve/console/answers';
import type { TaskReport } from '@reeve/sdk';
import { useState } from 'preact/hooks';
import { type Filter, tasksHref } from '../data/address.ts';
import { post } from '../data/api.ts';
import { useQuery } from '../data/use-query.ts';
import { FormDialog } from './form-dialog.tsx';
import { durationText } from './format.ts';
import { GuardedButton } from './guarded-button.tsx';
import { type Column, Rows } from './rows.tsx';
import { shellWord } from './shell-word.ts';
import { StateCounts } from './state-counts.tsx';
import { StatusBadge } from './status.tsx';
import { Since } from './text.tsx';

/** A workflow's steps in dependency order, with their status and timing. */
export function WorkflowSteps({ task, onRetry }: { readonly task: TaskReport; readonly onRetry: () => void }) {
  const { taskId, status } = task;
  const { data, reload } = useQuery<WorkflowReport>(`/workflows/${taskId}`);
  const [from, setFrom] = useState<string>();
  // An ordinary handler may have a name that starts with "workflow:".
  if (data === undefined) return null;
  const { steps } = data;
  const retry = async () => {
    await post(`/workflows/${taskId}/retry`, { from });
    setFrom(undefined);
    reload();
    onRetry();
  };
  const actions: Column<WorkflowStep> = {
    head: 'Actions',
    is: 'actions',
    cell: ({ name }) => (
      <GuardedButton onClick={() => setFrom(name)} label={`Retry from here: ${name}`} data-key="r">
        Retry from here…
      </GuardedButton>
    ),
  };
  return (
    <section aria-labelledby="steps">
      <h2 id="steps">Steps</h2>
      <Rows
        columns={[...columnsFor(taskId, runSpan(task, steps)), ...(status === undefined ? [] : [actions])]}
        rows={steps}
        keyOf={({ name }) => name}
      />
      {from !== undefined && (
        <FormDialog
          title={`Retry from step ${from}?`}
          verb="Retry"
          command={`reeve workflows retry ${taskId} --from ${shellWord(from)}`}
          onSubmit={retry}
          onClose={() => setFrom(undefined)}
        >
          <p>{describeRetry(from, steps)}</p>
        </FormDialog>
      )}
    </section>
  );
}

/** The time axis shared by all bars: the latest run. */
interface Span {
  readonly from: number;
  readonly to: number;
}

function runSpan({ retried, status }: TaskReport, steps: readonly WorkflowStep[]): Span {
  const since = retried?.at ?? 0;
  const starts = steps.map(({ startedAt = -1 }) => startedAt).filter((at) => at >= since);
  return { from: Math.min(...starts), to: status?.finishedAt ?? Date.now() };
}

function stepFilter(parent: string, step: string): Filter {
  return { parent, 'tag.step': step };
}

function columnsFor(taskId: string, span: Span): readonly Column<WorkflowStep>[] {
  return [
    {
      head: 'Step',
      is: 'name',
      cell: ({ name, after, tasks, taskId: only }) => {
        const href = countTasks(tasks) > 1 ? tasksHref(stepFilter(taskId, name)) : only && `/tasks/${only}`;
        return (
          <>
            {href === undefined ? (
              name
            ) : (
              <a class="row-link" href={href}>
                {name}
              </a>
            )}
            {after.length > 0 && <span class="subtext">after {after.join(', ')}</span>}
          </>
        );
      },
    },
    { head: 'Status', cell: renderStatus },
    {
      head: 'Tasks',
      cell: ({ name, tasks, attempts = 1 }) =>
        countTasks(tasks) > 1 ? (
          <StateCounts of={tasks} filter={stepFilter(taskId, name)} />
        ) : (
          attempts > 1 && `${attempts} attempts`
        ),
    },
    { head: 'Duration', is: 'number', cell: renderDuration },
    { head: 'Timeline', cell: (step) => <Bar step={step} span={span} /> },
  ];
}

/** A failed step with one task shows that task's exact state, such as lost or expired. */
function renderStatus({ state, tasks, message }: WorkflowStep) {
  const [only] = Object.keys(tasks) as (keyof typeof tasks)[];
  return (
    <>
      <StatusBadge is={state === 'failed' && countTasks(tasks) === 1 && only !== undefined ? only : state} />
      {message !== undefined && <span class="subtext">{message}</span>}
    </>
  );
}

function countTasks(tasks: WorkflowStep['tasks']): number {
  return Object.values(tasks).reduce((sum, count) => sum + count, 0);
}

function renderDuration({ startedAt, finishedAt, state }: WorkflowStep) {
  if (startedAt === undefined) return '';
  if (finishedAt !== undefined) return durationText(finishedAt - startedAt);
  return state === 'running' ? <Since at={startedAt} /> : '';
}

/** Draws when a step ran, on the shared time axis. */
function Bar({ step: { startedAt, finishedAt, state }, span }: { readonly step: WorkflowStep; readonly span: Span }) {
  if (startedAt === undefined) return null;
  if (startedAt < span.from) return <span class="detail">in an earlier run</span>;
  const part = (ms: number) => (AXIS * ms) / Math.max(1, span.to - span.from);
  const [begun, ran] = [startedAt - span.from, Math.max(0, (finishedAt ?? span.to) - startedAt)];
  const width = Math.min(AXIS, Math.max(AXIS / 100, part(ran)));
  return (
    <svg
      class={`columns stretch ${state === 'failed' ? 'bad' : 'ok'}`}
      viewBox={`0 0 ${AXIS} 1`}
      preserveAspectRatio="none"
      role="img"
      aria-label={`Started ${durationText(begun)} after the first step and ran for ${durationText(ran)}`}
    >
      <rect class="ground" width={AXIS} height="1" />
      <rect x={Math.min(part(begun), AXIS - width)} width={width} height="1" />
    </svg>
  );
}

const AXIS = 1_000;
/** Maximum number of step names listed in the dialog. */
const NAMED_MAX = 10;

/** Describes which steps a retry from this step reruns. */
function describeRetry(from: string, steps: readonly WorkflowStep[]): string {
  const again = new Set([from]);
  // Steps are sorted topologically, so one pass finds all dependents.
  for (const { name, after } of steps) if (after.some((one) => again.has(one))) again.add(name);
  again.delete(from);
  const named = [...again].slice(0, NAMED_MAX).join(', ');
  const more = again.size > NAMED_MAX ? ` and ${again.size - NAMED_MAX} more` : '';
  const them =
    again.size === 0 ? 'No other step depends on it' : `These dependent steps also run again: ${named}${more}`;
  return `This step runs again, even if it succeeded. ${them}. All other steps keep their results.`;
}
