import type { WorkflowStep } from '@reeve/console/answers';
import type { TaskChildren } from '@reeve/console/run-answers';
import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { Pending } from '../components/layout/pending.tsx';
import { Completeness } from '../components/panels/completeness.tsx';
import { countText, numberText } from '../components/text/format.ts';
import { State, StatusBadge, StatusIcon } from '../components/text/status.tsx';
import { isWorkflow, shortId, taskName, trimPreview } from '../components/text/task-name.ts';
import { TerminalText, Time } from '../components/text/text.tsx';
import { tasksHref, toQuery } from '../data/address.ts';
import { listEvents } from '../data/run-events.ts';
import { countOf, statusFilter, statusOf, TASK_STATUSES, type TaskStatus } from '../data/task-status.ts';
import { usePreviews } from '../data/use-previews.ts';
import { useQuery } from '../data/use-query.ts';
import { CHILDREN_PER_PAGE, type Run, useRun } from '../data/use-run.ts';
import { countStepTasks, describeRole, isWaitStep, stepStatus } from '../data/workflow-steps.ts';
import { EventRow } from './event-row.tsx';
import { TimelineRow, WideRow } from './timeline.tsx';

// The components of this file are mutually recursive: a task has steps and children, which are tasks.

/** The rows that each "Show more" adds, and the API's limit. */
const MORE_CHILDREN = 100;
const CHILDREN_MAX = 1_000;

type Child = TaskChildren['children'][number];

interface RowsProps {
  readonly run: Run;
  readonly depth: number;
  /** Renders the action of a workflow step. */
  readonly stepAction?: ((step: string) => VNode) | undefined;
}

/** The rows of one task: its attempts, steps, sleeps, signals and children, by start time. */
export function TaskRows({ run, depth, stepAction }: RowsProps) {
  const { task, journal, family, workflow } = run;
  const isGrouped = family !== undefined && family.counts.tasks > CHILDREN_PER_PAGE;
  const children = family === undefined || isGrouped || workflow !== undefined ? [] : family.children;
  const previewOf = usePreviews(children.map(({ taskId }) => taskId));
  // A workflow's sleeps and signal waits are shown as its steps.
  const steps = workflow === undefined ? (journal?.steps ?? []) : [];
  const rows = [
    ...listEvents(task, { steps, signals: journal?.signals ?? [] }, Date.now()).map((event) => ({
      at: event.from,
      row: <EventRow key={event.key} event={event} depth={depth} />,
    })),
    ...children.map((child) => ({
      at: child.dueAt,
      row: <ChildRow key={child.taskId} child={child} preview={previewOf(child.taskId)} depth={depth} />,
    })),
  ];
  if (isGrouped && workflow === undefined)
    rows.push({
      at: family.dueAt ?? 0,
      row: <ChildGroup key="children" taskId={task.taskId} family={family} depth={depth} />,
    });
  return (
    <>
      {rows.sort((a, b) => a.at - b.at).map(({ row }) => row)}
      {workflow?.steps.map((step) => (
        <StepRow key={step.name} step={step} run={run} depth={depth} stepAction={stepAction} />
      ))}
      {family?.searchedSince !== undefined && family.searchedSince > task.spec.submittedAt && (
        <WideRow depth={depth}>
          <Completeness of={family} />
        </WideRow>
      )}
    </>
  );
}

interface NestedProps {
  readonly taskId: string;
  readonly isFinished: boolean;
  readonly depth: number;
}

/** Fetches another task and shows its rows. */
function NestedTask({ taskId, isFinished, depth }: NestedProps) {
  const { run, loadError } = useRun(taskId, isFinished ? 'once' : 'news');
  if (run !== undefined) return <TaskRows run={run} depth={depth} />;
  return (
    <WideRow depth={depth}>
      <Pending error={loadError} />
    </WideRow>
  );
}

interface ChildProps {
  readonly child: Child;
  readonly preview: string | undefined;
  readonly depth: number;
}

function ChildRow({ child, preview, depth }: ChildProps) {
  const { taskId, spec, dueAt, finishedAt, error } = child;
  const status = statusOf(child, Date.now());
  return (
    <TimelineRow
      depth={depth}
      icon={isWorkflow(spec?.work) ? 'graph' : 'braces'}
      status={status}
      name={spec?.childKey ?? taskName(child)}
      href={`/tasks/${taskId}`}
      label={
        <code>
          {spec?.childKey === undefined ? shortId(taskId) : taskName(child)}{' '}
          <TerminalText text={trimPreview(child, preview)} />
        </code>
      }
      note={error?.message}
      badge={<State task={child} />}
      period={status === 'delayed' ? undefined : { from: dueAt, to: finishedAt }}
      isWait={child.state === 'waiting'}
    >
      <NestedTask taskId={taskId} isFinished={finishedAt !== undefined} depth={depth + 1} />
    </TimelineRow>
  );
}

/** One row for many children, which expands to a filtered page of them. */
function ChildGroup({
  taskId,
  family,
  depth,
}: {
  readonly taskId: string;
  readonly family: TaskChildren;
  readonly depth: number;
}) {
  const { counts, dueAt = 0, finishedAt } = family;
  const { waiting, running, failed, lost, expired, succeeded } = counts.states;
  const isFinished = waiting + running === 0;
  const outcome = failed + lost + expired > 0 ? 'failed' : succeeded === counts.tasks ? 'succeeded' : 'cancelled';
  return (
    <TimelineRow
      depth={depth}
      icon="layers"
      status={isFinished ? outcome : running > 0 ? 'running' : 'waiting'}
      isWait={!isFinished && running === 0}
      name={countText(counts.tasks, 'child task')}
      badge={null}
      period={{ from: dueAt, to: isFinished ? finishedAt : undefined }}
      startsOpen
    >
      <ChildList taskId={taskId} depth={depth + 1} />
    </TimelineRow>
  );
}

/** A page of children, failed ones first, with a filter by status. */
function ChildList({
  taskId,
  step,
  depth,
}: {
  readonly taskId: string;
  readonly step?: string;
  readonly depth: number;
}) {
  const [{ status, limit }, setView] = useState<{ status?: TaskStatus; limit: number }>({ limit: CHILDREN_PER_PAGE });
  const narrowed = status === undefined ? {} : statusFilter(status);
  const query = toQuery({ ...narrowed, ...(step !== undefined && { step }), limit: `${limit}` });
  const { data, loadError } = useQuery<TaskChildren>(`/tasks/${taskId}/children?${query}`);
  // Keep the rows, and the focus, until the next page arrives.
  const last = useRef(data);
  last.current = data ?? last.current;
  const previewOf = usePreviews(last.current?.children.map((child) => child.taskId) ?? []);
  if (last.current === undefined)
    return (
      <WideRow depth={depth}>
        <Pending error={loadError} />
      </WideRow>
    );
  const { children, counts, filter } = last.current;
  const total = status === undefined ? counts.tasks : countOf(counts, status);
  const choose = (one: TaskStatus) => setView({ limit: CHILDREN_PER_PAGE, ...(one !== status && { status: one }) });
  const showMore = () => setView((view) => ({ ...view, limit: Math.min(CHILDREN_MAX, limit + MORE_CHILDREN) }));
  return (
    <>
      <WideRow depth={depth}>
        <fieldset class="status-filter" aria-label="Filter children by status">
          {TASK_STATUSES.filter((one) => one === status || countOf(counts, one) > 0).map((one) => (
            <button key={one} type="button" class="chip" aria-pressed={one === status} onClick={() => choose(one)}>
              <StatusIcon is={one} /> {numberText(countOf(counts, one))} {one}
            </button>
          ))}
          <a href={tasksHref({ ...filter, ...narrowed })}>View in task list</a>
        </fieldset>
      </WideRow>
      {children.map((child) => (
        <ChildRow key={child.taskId} child={child} preview={previewOf(child.taskId)} depth={depth} />
      ))}
      {total > children.length && (
        <WideRow depth={depth}>
          <span class="detail">
            Showing {numberText(children.length)} of {numberText(total)}, failed and unfinished first.
          </span>{' '}
          {limit < CHILDREN_MAX && (
            <button type="button" class="secondary" onClick={showMore}>
              Show more
            </button>
          )}
        </WideRow>
      )}
    </>
  );
}

interface StepProps extends RowsProps {
  readonly step: WorkflowStep;
}

/** A workflow step. It expands to its tasks, or to the attempts of its only task. */
function StepRow({ step, run: { task, workflow }, depth, stepAction }: StepProps) {
  const { name, taskId, startedAt, finishedAt, state, message, attempts = 1, wakeAt, signals } = step;
  const isWait = isWaitStep(step);
  const tasks = countStepTasks(step);
  const status = stepStatus(step);
  const isOver = state !== 'running' && state !== 'waiting';
  return (
    <TimelineRow
      depth={depth}
      icon={isWait ? 'sleeping' : tasks > 1 ? 'layers' : 'box'}
      isWait={isWait}
      status={status}
      name={name}
      href={tasks === 1 ? `/tasks/${taskId}` : undefined}
      label={
        tasks > 1 ? (
          countText(tasks, 'task')
        ) : wakeAt !== undefined ? (
          <>
            until <Time at={wakeAt} />
          </>
        ) : (
          attempts > 1 && `${attempts} attempts`
        )
      }
      action={!isWait && !step.undoes && stepAction?.(name)}
      note={signals === undefined ? (message ?? describeRole(step)) : `waits for ${signals.join(' or ')}`}
      badge={<StatusBadge is={status} />}
      period={
        startedAt === undefined
          ? undefined
          : { from: startedAt, to: isOver ? (finishedAt ?? task.status?.finishedAt) : undefined }
      }
      startsOpen={tasks > 1 && (state === 'failed' || workflow?.steps.length === 1)}
    >
      {tasks > 1 ? (
        <ChildList taskId={task.taskId} step={name} depth={depth + 1} />
      ) : (
        taskId && <NestedTask taskId={taskId} isFinished={isOver} depth={depth + 1} />
      )}
    </TimelineRow>
  );
}
