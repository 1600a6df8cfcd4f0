import type { TaskChildren } from '@reeve/console/run-answers';
import type { VNode } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import { Button } from '../components/controls.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { Completeness } from '../components/panels/completeness.tsx';
import { countText, numberText } from '../components/text/format.ts';
import { State, StatusBadge, StatusIcon } from '../components/text/status.tsx';
import { isWorkflow, shortId, taskName, trimPreview } from '../components/text/task-name.ts';
import { TerminalText, Time } from '../components/text/text.tsx';
import { tasksHref, toQuery } from '../data/address.ts';
import { countOf, statusFilter, TASK_STATUSES, type TaskStatus } from '../data/task-status.ts';
import { usePreviews } from '../data/use-previews.ts';
import { useQuery } from '../data/use-query.ts';
import { EventRow } from './event-row.tsx';
import { type Finder, FoldedRows } from './folded-rows.tsx';
import type { Run } from './model/run-events.ts';
import { CHILDREN_PER_PAGE, findActivity, listItems, type RunItem, toChildItem } from './model/run-items.ts';
import { useRun } from './model/use-run.ts';
import { countStepTasks, describeRole } from './model/workflow-steps.ts';
import { TimelineRow, useActivity, WideRow } from './timeline.tsx';

// The components of this file are mutually recursive: a task has steps and children, which are tasks.

/** The rows that each "Show more" adds, and the API's limit. */
const MORE_CHILDREN = 100;
const CHILDREN_MAX = 1_000;

type ItemOf<Kind> = Extract<RunItem, { readonly kind: Kind }>;

interface RowsProps {
  readonly run: Run;
  readonly depth: number;
  /** Renders the action of a workflow step. */
  readonly stepAction?: ((step: string) => VNode) | undefined;
}

/** The rows of one task: its attempts, steps, sleeps, signals and children, by start time. */
export function TaskRows({ run, depth, stepAction, finder }: RowsProps & { readonly finder?: Finder }) {
  const { task, family } = run;
  const items = useMemo(() => listItems(run, Date.now()), [run]);
  useActivity(useMemo(() => findActivity(run, items), [items]));
  const previewOf = usePreviews(items.flatMap((item) => (item.kind === 'child' ? item.child.taskId : [])));
  const renderItem = (item: RunItem, at: number): VNode => {
    if (item.kind === 'event')
      return <EventRow taskId={task.taskId} event={item.event} isWait={item.isWait} depth={at} />;
    if (item.kind === 'child') return <ChildRow item={item} preview={previewOf(item.child.taskId)} depth={at} />;
    if (item.kind === 'children') return <ChildGroup taskId={task.taskId} item={item} depth={at} />;
    return <StepRow item={item} run={run} depth={at} stepAction={stepAction} />;
  };
  return (
    <>
      <FoldedRows items={items} depth={depth} finder={finder} renderItem={renderItem} />
      {family?.searchedSince !== undefined && family.searchedSince > task.spec.submittedAt && (
        <WideRow depth={depth}>
          <Completeness of={family} />
        </WideRow>
      )}
    </>
  );
}

interface TaskRowProps {
  readonly taskId: string;
  readonly depth: number;
}

/** Fetches another task and shows its rows. */
function NestedTask({ taskId, finishedAt, depth }: TaskRowProps & { readonly finishedAt: number | undefined }) {
  const read = useRun(taskId, finishedAt ?? 'news');
  if (read.is === 'ready') return <TaskRows run={read.data} depth={depth} />;
  return (
    <WideRow depth={depth}>
      <Pending of={read} />
    </WideRow>
  );
}

interface ChildProps {
  readonly item: ItemOf<'child'>;
  readonly preview: string | undefined;
  readonly depth: number;
}

function ChildRow({ item: { child, name, status, period, isWait }, preview, depth }: ChildProps) {
  const { taskId, spec, finishedAt, error } = child;
  return (
    <TimelineRow
      depth={depth}
      icon={isWorkflow(spec?.work) ? 'graph' : 'braces'}
      status={status}
      name={name}
      href={`/tasks/${taskId}`}
      label={
        <code>
          {spec?.childKey === undefined ? shortId(taskId) : taskName(child)}{' '}
          <TerminalText text={trimPreview(child, preview)} />
        </code>
      }
      note={error?.message}
      badge={<State task={child} />}
      period={period}
      isWait={isWait}
    >
      <NestedTask taskId={taskId} finishedAt={finishedAt} depth={depth + 1} />
    </TimelineRow>
  );
}

/** One row for many children, which expands to a filtered page of them. */
function ChildGroup({ taskId, item, depth }: TaskRowProps & { readonly item: ItemOf<'children'> }) {
  const { family, status, period, isWait } = item;
  const { counts } = family;
  const states = TASK_STATUSES.filter((one) => countOf(counts, one) > 0);
  return (
    <TimelineRow
      depth={depth}
      icon="layers"
      status={status}
      isWait={isWait}
      name={countText(counts.tasks, 'child task')}
      note={states.map((one) => `${numberText(countOf(counts, one))} ${one}`).join(', ')}
      badge={null}
      period={period}
      startsOpen
    >
      <ChildList taskId={taskId} depth={depth + 1} />
    </TimelineRow>
  );
}

/** A page of children, failed ones first, with a filter by status. */
function ChildList({ taskId, step, depth }: TaskRowProps & { readonly step?: string }) {
  const [{ status, limit }, setView] = useState<{ status?: TaskStatus; limit: number }>({ limit: CHILDREN_PER_PAGE });
  const narrowed = status === undefined ? {} : statusFilter(status);
  const query = toQuery({ ...narrowed, ...(step !== undefined && { step }), limit: `${limit}` });
  const fetched = useQuery<TaskChildren>(`/tasks/${taskId}/children?${query}`);
  // Keep the rows, and the focus, until the next page arrives.
  const last = useRef(fetched);
  if (fetched.is !== 'pending') last.current = fetched;
  const read = last.current;
  const previewOf = usePreviews(read.is === 'ready' ? read.data.children.map((child) => child.taskId) : []);
  if (read.is !== 'ready')
    return (
      <WideRow depth={depth}>
        <Pending of={read} />
      </WideRow>
    );
  const { children, counts, filter } = read.data;
  const total = status === undefined ? counts.tasks : countOf(counts, status);
  const choose = (one: TaskStatus) => setView({ limit: CHILDREN_PER_PAGE, ...(one !== status && { status: one }) });
  const showMore = () => setView((view) => ({ ...view, limit: Math.min(CHILDREN_MAX, limit + MORE_CHILDREN) }));
  return (
    <>
      <WideRow depth={depth}>
        <fieldset class="status-filter" aria-label="Filter children by status">
          {TASK_STATUSES.filter((one) => one === status || countOf(counts, one) > 0).map((one) => (
            <Button key={one} class="chip" aria-pressed={one === status} onClick={() => choose(one)}>
              <StatusIcon is={one} /> {numberText(countOf(counts, one))} {one}
            </Button>
          ))}
          <a href={tasksHref({ ...filter, ...narrowed })}>View in task list</a>
        </fieldset>
      </WideRow>
      {children.map((child) => (
        <ChildRow
          key={child.taskId}
          item={toChildItem(child, Date.now())}
          preview={previewOf(child.taskId)}
          depth={depth}
        />
      ))}
      {total > children.length && (
        <WideRow depth={depth}>
          <span class="detail">
            Showing {numberText(children.length)} of {numberText(total)}, failed and unfinished first.
          </span>{' '}
          {limit < CHILDREN_MAX && <Button onClick={showMore}>Show more</Button>}
        </WideRow>
      )}
    </>
  );
}

interface StepProps extends RowsProps {
  readonly item: ItemOf<'workflow step'>;
}

/** A workflow step. It expands to its tasks, or to the attempts of its only task. */
function StepRow({ item: { step, status, period, isWait }, run: { task, workflow }, depth, stepAction }: StepProps) {
  const { name, taskId, state, message, attempts = 1, wakeAt, signals } = step;
  const tasks = countStepTasks(step);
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
      period={period}
      startsOpen={tasks > 1 && (state === 'failed' || workflow?.steps.length === 1)}
    >
      {tasks > 1 ? (
        <ChildList taskId={task.taskId} step={name} depth={depth + 1} />
      ) : (
        taskId && <NestedTask taskId={taskId} finishedAt={period?.to} depth={depth + 1} />
      )}
    </TimelineRow>
  );
}
