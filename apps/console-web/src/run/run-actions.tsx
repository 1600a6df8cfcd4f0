import type { RetryFlags, TaskReport } from '@reeve/sdk';
import { useState } from 'preact/hooks';
import { GuardedButton } from '../components/buttons/guarded-button.tsx';
import { isWorkflow } from '../components/text/task-name.ts';
import { navigate } from '../data/address.ts';
import { post, type RequestError } from '../data/api.ts';
import { earliestStart, type Journal, userSteps } from '../data/run-events.ts';
import { may } from '../data/session.ts';
import { CancelDialog } from './cancel-dialog.tsx';
import { RerunDialog } from './rerun-dialog.tsx';
import { RetryDialog } from './retry-dialog.tsx';
import { SignalDialog } from './signal-dialog.tsx';

const CONFIRMATIONS = {
  retry: 'Retry submitted.',
  cancel: 'Cancellation requested.',
  start: 'The task will start as soon as a worker is free.',
};

interface Props {
  readonly task: TaskReport;
  readonly journal: Journal | undefined;
  readonly hasChildren: boolean;
  /** Called after each action, with its confirmation or its error. */
  readonly onDone: (notice: string) => void;
}

/** The actions that apply to a task in its current state. An action with options opens a dialog. */
export function RunActions({ task, journal, hasChildren, onDone }: Props) {
  const [dialog, setDialog] = useState<'cancel' | 'signal' | 'rerun' | RetryFlags>();
  const { taskId, state, status, spec, retry } = task;
  const queues = [spec.queue];
  const close = () => setDialog(undefined);
  const finish = (notice: string) => {
    close();
    onDone(notice);
  };
  const change = async (what: keyof typeof CONFIRMATIONS, body?: object) => {
    const { newTaskId } = await post<{ readonly newTaskId?: string }>(`/tasks/${taskId}/${what}`, body);
    if (newTaskId === undefined) return finish(CONFIRMATIONS[what]);
    close();
    navigate(`/tasks/${newTaskId}`);
  };
  const fail = ({ problem, message }: RequestError) => {
    if (problem.code === 'retry_refused' && problem.reason !== 'not_root') return setDialog({});
    if (problem.code === 'task_not_resumable') setDialog({ fresh: true });
    onDone(message);
  };
  const immediately = (what: keyof typeof CONFIRMATIONS) => ({
    onClick: () => void change(what).catch(fail),
    'data-acts': 'immediately' as const,
  });
  const steps = userSteps(journal);
  const starts = isWorkflow(spec.work) ? [] : steps.filter(({ undoes }) => undoes === undefined);
  const { waits = [] } = task;
  const isDurable = steps.length > 0 || retry?.suspended !== undefined || isWorkflow(spec.work);
  const isDelayed = state === 'waiting' && retry?.suspended === undefined && earliestStart(task) > Date.now();
  const hasCancelOptions = isDurable || hasChildren;
  return (
    <>
      {status && !task.archived && !(isDurable && state === 'succeeded') && (
        <GuardedButton
          queues={queues}
          look={state === 'succeeded' ? 'secondary' : 'primary'}
          data-key="r"
          {...immediately('retry')}
        >
          Retry
        </GuardedButton>
      )}
      <RepeatButtons task={task} hasSteps={steps.length > 0} lastStep={starts.at(-1)?.name} onClick={setDialog} />
      {isDelayed && (
        <GuardedButton queues={queues} look="primary" data-key="s" {...immediately('start')}>
          Run now
        </GuardedButton>
      )}
      {!status &&
        (isWorkflow(spec.work) ? waits.length > 0 || hasSignalStep(spec.work as WorkflowCall) : isDurable) && (
          <GuardedButton
            queues={queues}
            look={waits.length > 0 ? 'primary' : 'secondary'}
            needs="submit"
            onClick={() => setDialog('signal')}
          >
            Send signal…
          </GuardedButton>
        )}
      {!status && (
        <GuardedButton
          queues={queues}
          data-key="c"
          {...(hasCancelOptions ? { onClick: () => setDialog('cancel') } : immediately('cancel'))}
        >
          Cancel task{hasCancelOptions && '…'}
        </GuardedButton>
      )}
      {mayRerun(task) && (
        <GuardedButton queues={queues} needs="submit" onClick={() => setDialog('rerun')}>
          Edit and rerun…
        </GuardedButton>
      )}
      {dialog === 'cancel' && (
        <CancelDialog
          taskId={taskId}
          isDurable={isDurable}
          onSubmit={(body) => change('cancel', body)}
          onClose={close}
        />
      )}
      {typeof dialog === 'object' && (
        <RetryDialog
          taskId={taskId}
          isArchived={task.archived}
          initial={dialog}
          steps={starts}
          onSubmit={(flags) => change('retry', flags)}
          onClose={close}
        />
      )}
      {dialog === 'signal' && <SignalDialog taskId={taskId} waits={waits} onSent={finish} onClose={close} />}
      {dialog === 'rerun' && <RerunDialog task={task} onClose={close} />}
    </>
  );
}

interface RepeatButtonsProps {
  readonly task: TaskReport;
  readonly hasSteps: boolean;
  readonly lastStep: string | undefined;
  readonly onClick: (flags: RetryFlags) => void;
}

/** The retries that repeat recorded work. A workflow has them in its timeline. */
function RepeatButtons({ task: { archived, status, spec }, hasSteps, lastStep, onClick }: RepeatButtonsProps) {
  const queues = [spec.queue];
  return (
    <>
      {(archived ?? (status && hasSteps && !isWorkflow(spec.work))) && (
        <GuardedButton queues={queues} onClick={() => onClick({ fresh: true })} {...(archived && { 'data-key': 'r' })}>
          Retry from start…
        </GuardedButton>
      )}
      {status && !archived && lastStep !== undefined && (
        <GuardedButton queues={queues} onClick={() => onClick({ from: lastStep })}>
          Retry from step…
        </GuardedButton>
      )}
    </>
  );
}

/** A copy made without "payloads" would lack its payload. */
function mayRerun({ spec: { queue, work } }: TaskReport): boolean {
  return may('payloads', [queue]) && (work.kind === 'handler' || may('commands', [queue]));
}

interface WorkflowCall {
  readonly payload?: { readonly workflow?: { readonly steps?: object } } | null;
}

/** Whether a workflow's definition waits for a signal, at any depth. `false` if the viewer may not read it. */
function hasSignalStep({ payload }: WorkflowCall = {}): boolean {
  return Object.values(payload?.workflow?.steps ?? {}).some(
    (step?: { signal?: unknown; task?: WorkflowCall }) => step?.signal !== undefined || hasSignalStep(step?.task ?? {}),
  );
}
