import type { WorkflowReport } from '@reeve/console/answers';
import type { TaskReport } from '@reeve/sdk';
import { splitAttempts } from '@reeve/tasks/resumptions';
import { useMemo, useState } from 'preact/hooks';
import { DialogButton } from '../components/buttons/guarded-button.tsx';
import { AuditLink } from '../components/buttons/page-button.tsx';
import { Button } from '../components/controls.tsx';
import { lazy } from '../components/layout/lazy.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { Section } from '../components/layout/section.tsx';
import { workflowName } from '../components/text/format.ts';
import { JsonView } from '../components/text/json-view.tsx';
import { LargeValue } from '../components/text/large-value.tsx';
import { StatusBadge } from '../components/text/status.tsx';
import { shortId } from '../components/text/task-name.ts';
import { Empty, TerminalText } from '../components/text/text.tsx';
import { toMaskQuery } from '../data/revealed.ts';
import { toBadgeStatus } from '../data/task-status.ts';
import { type Finder, useFinder } from '../run/folded-rows.tsx';
import { type Run, runStart, toStatusFields } from '../run/model/run-events.ts';
import { findFailingItem, listItems, type RunItem } from '../run/model/run-items.ts';
import { useRun } from '../run/model/use-run.ts';
import { RetryDialog } from '../run/retry-dialog.tsx';
import { RevealButton, useMaskOnLeave } from '../run/reveal-button.tsx';
import { RunActions } from '../run/run-actions.tsx';
import { RunFacts } from '../run/run-facts.tsx';
import { RunSummary } from '../run/run-summary.tsx';
import { StepSearchBar } from '../run/step-search.tsx';
import { TaskLog } from '../run/task-log.tsx';
import { TaskRows } from '../run/task-rows.tsx';
import { TaskStreams } from '../run/task-streams.tsx';
import { Timeline } from '../run/timeline.tsx';

const WorkflowGraph = lazy(async () => (await import('../run/workflow-graph.tsx')).WorkflowGraph);
/** Laying out more steps and dependencies than this blocks the page, so it happens only on request. */
const GRAPH_SIZE_MAX = 300;
const LIST = ['/tasks', 'Tasks'] as const;

/** The run page: one task's status, timeline, payload, result and log. */
export function TaskPage({ taskId }: { readonly taskId: string }) {
  const read = useRun(taskId);
  useMaskOnLeave(taskId);
  if (read.is === 'failed' && read.error.problem.status === 404) {
    return (
      <>
        <h1>Task not found</h1>
        <Empty title="The task was never submitted here, was deleted, or its retention period has ended">
          <a class="button" href="/tasks">
            All tasks
          </a>{' '}
          <AuditLink object={`task:${taskId}`} />
        </Empty>
      </>
    );
  }
  if (read.is !== 'ready') return <Pending of={read} />;
  return <Report key={`${taskId} ${toMaskQuery(taskId)}`} run={read.data} />;
}

interface ReportProps {
  readonly run: Run;
}

function Report({ run }: ReportProps) {
  const { task, journal, family, workflow } = run;
  const { work, parent } = task.spec;
  const { attempts } = splitAttempts(task);
  const items = useMemo(() => listItems(run, Date.now()), [run]);
  const failing = findFailingItem(run, items);
  const finder = useFinder();
  return (
    <article>
      <PageHeader
        title={<Title work={work} childKey={task.spec.childKey} />}
        parents={parent === undefined ? [LIST] : [LIST, [`/tasks/${parent}`, `Parent ${shortId(parent)}`]]}
        status={<StatusBadge is={toBadgeStatus(toStatusFields(task), Date.now())} />}
      >
        <AuditLink object={`task:${task.taskId}`} />
        <RunActions task={task} journal={journal} hasChildren={(family?.counts.tasks ?? 0) > 0} />
      </PageHeader>
      <RunSummary task={task} errorSource={failing && <FailingStepLink item={failing} finder={finder} />} />
      <RevealButton run={run} />
      <Result task={task} />
      {workflow && workflow.steps.length > 1 && <Graph run={run} workflow={workflow} />}
      <RunTimeline run={run} items={items} finder={finder} />
      {task.hasStreams && !isHidden(task) && (
        <TaskStreams key={`${task.taskId} ${task.retried?.at}`} taskId={task.taskId} queue={task.spec.queue} />
      )}
      <Input task={task} />
      {attempts > 0 && !isHidden(task) && (
        <TaskLog key={task.retried?.at} taskId={task.taskId} queue={task.spec.queue} attempts={attempts} />
      )}
      <RunFacts task={task} />
    </article>
  );
}

function FailingStepLink({ item, finder }: { readonly item: RunItem; readonly finder: Finder }) {
  return (
    <p class="message">
      <button type="button" class="step-link" onClick={() => finder.reveal(item.key)}>
        Go to the failing {item.kind === 'child' ? 'child' : 'step'}: <TerminalText text={item.name} />
      </button>
    </p>
  );
}

function Title({ work, childKey }: Pick<TaskReport['spec'], 'work'> & { readonly childKey?: string | undefined }) {
  if (childKey !== undefined)
    return (
      <>
        {childKey}{' '}
        <span class="count">
          <Title work={work} />
        </span>
      </>
    );
  if (work.kind === 'command') return <>$ {work.shell ?? work.argv.join(' ')}</>;
  const workflow = workflowName(work.handler);
  return (
    <>
      {workflow ?? work.handler} {workflow !== undefined && <span class="count">workflow</span>}
    </>
  );
}

function Graph({ run, workflow: { steps } }: { readonly run: Run; readonly workflow: WorkflowReport }) {
  const size = steps.reduce((sum, { after }) => sum + 1 + after.length, 0);
  const [isDrawn, setDrawn] = useState(size <= GRAPH_SIZE_MAX);
  return (
    <Section title="Graph">
      {isDrawn ? (
        <WorkflowGraph run={run} steps={steps} />
      ) : (
        <Button onClick={() => setDrawn(true)}>Draw the graph of {steps.length} steps</Button>
      )}
    </Section>
  );
}

interface TimelineProps extends ReportProps {
  readonly items: readonly RunItem[];
  readonly finder: Finder;
}

function RunTimeline({ run, items, finder }: TimelineProps) {
  const { task, workflow } = run;
  const steps = workflow?.steps.filter(({ undoes }) => undoes === undefined) ?? [];
  const retryButton = (step: string) => (
    <DialogButton
      queues={[task.spec.queue]}
      look="quiet"
      dialog={<RetryDialog task={task} initial={{ from: step }} steps={steps} />}
      label={`Retry from here: ${step}`}
      data-key="r"
    >
      Retry from here…
    </DialogButton>
  );
  return (
    <Section title="Timeline">
      <StepSearchBar items={items} search={finder.search} onChange={finder.setSearch} />
      <Timeline period={{ from: runStart(task), to: task.status?.finishedAt }} isRetry={task.retried !== undefined}>
        <TaskRows
          run={run}
          depth={0}
          finder={finder}
          stepAction={task.archived ? undefined : task.status && retryButton}
        />
      </Timeline>
    </Section>
  );
}

function Hidden() {
  return <p class="card detail">Hidden: requires the "payloads" right</p>;
}

function Result({ task }: { readonly task: TaskReport }) {
  const { result, resultBlob } = task.status ?? {};
  if (task.state !== 'succeeded' && result === undefined) return null;
  return (
    <Section title="Result">
      {(isHidden(task) && <Hidden />) ||
        (resultBlob && <LargeValue taskId={task.taskId} of="result" blob={resultBlob} />) ||
        (result === undefined ? <p class="card detail">No result</p> : <JsonView name="result" value={result} />)}
    </Section>
  );
}

function Input({ task }: { readonly task: TaskReport }) {
  const { work } = task.spec;
  const { kind, ...command } = work;
  return (
    <Section title={kind === 'handler' ? 'Payload' : 'Command'}>
      {(isHidden(task) && <Hidden />) ||
        (work.kind !== 'handler' ? (
          <JsonView name="command" value={command} />
        ) : work.payloadBlob ? (
          <LargeValue taskId={task.taskId} of="payload" blob={work.payloadBlob} />
        ) : (
          <JsonView name="payload" value={work.payload ?? null} />
        ))}
    </Section>
  );
}

/** Whether the viewer's rights hide the payload and result. */
function isHidden(task: TaskReport): boolean {
  return 'omitted' in task;
}
