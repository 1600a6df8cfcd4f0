import type { WorkflowReport } from '@reeve/console/answers';
import type { TaskReport } from '@reeve/sdk';
import { splitAttempts } from '@reeve/tasks/resumptions';
import { useState } from 'preact/hooks';
import { GuardedButton } from '../components/buttons/guarded-button.tsx';
import { lazy } from '../components/layout/lazy.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { Section } from '../components/layout/section.tsx';
import { workflowName } from '../components/text/format.ts';
import { JsonView } from '../components/text/json-view.tsx';
import { LargeValue } from '../components/text/large-value.tsx';
import { StatusBadge } from '../components/text/status.tsx';
import { shortId } from '../components/text/task-name.ts';
import { Empty } from '../components/text/text.tsx';
import { runStart, toStatusFields } from '../data/run-events.ts';
import { toBadgeStatus } from '../data/task-status.ts';
import { type Run, useRun } from '../data/use-run.ts';
import { RetryStepDialog } from '../run/retry-step-dialog.tsx';
import { RunActions } from '../run/run-actions.tsx';
import { RunFacts } from '../run/run-facts.tsx';
import { RunSummary } from '../run/run-summary.tsx';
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
  const { run, loadError, reload } = useRun(taskId);
  if (run === undefined && loadError?.problem.status === 404) {
    return (
      <>
        <h1>Task not found</h1>
        <Empty title="The task was never submitted here, or its retention period has ended">
          <a class="button" href="/tasks">
            All tasks
          </a>
        </Empty>
      </>
    );
  }
  if (run === undefined) return <Pending error={loadError} />;
  return <Report run={run} reload={reload} />;
}

interface ReportProps {
  readonly run: Run;
  readonly reload: () => void;
}

function Report({ run, reload }: ReportProps) {
  const [notice, setNotice] = useState('');
  const { task, journal, family, workflow } = run;
  const { work, parent } = task.spec;
  const { attempts } = splitAttempts(task);
  const finish = (text: string) => {
    setNotice(text);
    reload();
  };
  return (
    <article>
      <PageHeader
        title={<Title work={work} childKey={task.spec.childKey} />}
        parents={parent === undefined ? [LIST] : [LIST, [`/tasks/${parent}`, `Parent ${shortId(parent)}`]]}
        status={<StatusBadge is={toBadgeStatus(toStatusFields(task), Date.now())} />}
      >
        <RunActions task={task} journal={journal} hasChildren={(family?.counts.tasks ?? 0) > 0} onDone={finish} />
      </PageHeader>
      <p role="status" class="notice">
        {notice}
      </p>
      <RunSummary task={task} />
      {workflow && workflow.steps.length > 1 && <Graph run={run} workflow={workflow} />}
      <RunTimeline run={run} reload={reload} />
      {task.hasStreams && !isHidden(task) && (
        <TaskStreams key={`${task.taskId} ${task.retried?.at}`} taskId={task.taskId} />
      )}
      <InputAndResult task={task} />
      {attempts > 0 && !isHidden(task) && <TaskLog key={task.retried?.at} taskId={task.taskId} attempts={attempts} />}
      <RunFacts task={task} />
    </article>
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
        <button type="button" class="secondary" onClick={() => setDrawn(true)}>
          Draw the graph of {steps.length} steps
        </button>
      )}
    </Section>
  );
}

function RunTimeline({ run, reload }: ReportProps) {
  const [from, setFrom] = useState<string>();
  const { task, workflow } = run;
  const retryButton = (step: string) => (
    <GuardedButton look="quiet" onClick={() => setFrom(step)} label={`Retry from here: ${step}`} data-key="r">
      Retry from here…
    </GuardedButton>
  );
  return (
    <Section title="Timeline">
      <Timeline period={{ from: runStart(task), to: task.status?.finishedAt }} isRetry={task.retried !== undefined}>
        <TaskRows run={run} depth={0} stepAction={task.archived ? undefined : task.status && retryButton} />
      </Timeline>
      {workflow && from !== undefined && (
        <RetryStepDialog workflow={workflow} from={from} onRetried={reload} onClose={() => setFrom(undefined)} />
      )}
    </Section>
  );
}

function InputAndResult({ task }: { readonly task: TaskReport }) {
  const { spec, status } = task;
  const { kind, ...command } = spec.work;
  const hidden = isHidden(task) && <p class="card detail">Hidden: requires the "payloads" right</p>;
  return (
    <div class="columns-2">
      <Section title={kind === 'handler' ? 'Payload' : 'Command'}>
        {hidden ||
          (spec.work.kind === 'handler' && spec.work.payloadBlob && (
            <LargeValue taskId={task.taskId} of="payload" blob={spec.work.payloadBlob} />
          )) ||
          (spec.work.kind === 'handler' ? (
            <JsonView name="payload" value={spec.work.payload ?? null} />
          ) : (
            <JsonView name="command" value={command} />
          ))}
      </Section>
      <Section title="Result">
        {hidden ||
          (status?.resultBlob && <LargeValue taskId={task.taskId} of="result" blob={status.resultBlob} />) ||
          (status?.result === undefined ? (
            <p class="card detail">{status ? 'No result' : 'No result yet'}</p>
          ) : (
            <JsonView name="result" value={status.result} />
          ))}
      </Section>
    </div>
  );
}

/** Whether the viewer's rights hide the payload and result. */
function isHidden(task: TaskReport): boolean {
  return 'omitted' in task;
}
