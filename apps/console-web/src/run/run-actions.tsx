import type { TaskReport } from '@reeve/sdk';
import { useEffect, useState } from 'preact/hooks';
import { GuardedButton } from '../components/buttons/guarded-button.tsx';
import { FormDialog } from '../components/dialogs/form-dialog.tsx';
import { isWorkflow } from '../components/text/task-name.ts';
import { navigate } from '../data/address.ts';
import { post, type RequestError } from '../data/api.ts';
import { type CleanUps, needsConfirmation, readCleanUps } from '../data/clean-ups.ts';
import { earliestStart, type Journal, userSteps } from '../data/run-events.ts';
import { may } from '../data/session.ts';
import { CancelDialog } from './cancel-dialog.tsx';
import { CleanUpDialog, UndoWarning } from './clean-up-dialog.tsx';
import { RerunDialog } from './rerun-dialog.tsx';
import { RetryFromDialog } from './retry-from-dialog.tsx';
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
  const [dialog, setDialog] = useState<'cancel' | 'fresh' | 'signal' | 'rerun' | CleanUps>();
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
    if (problem.code === 'task_not_resumable') setDialog('fresh');
    onDone(message);
  };
  const changeOrAsk = async (what: keyof typeof CONFIRMATIONS) => {
    const cleanUps = what === 'retry' ? await readCleanUps(taskId) : undefined;
    return cleanUps !== undefined && needsConfirmation(cleanUps) ? setDialog(cleanUps) : change(what);
  };
  const immediately = (what: keyof typeof CONFIRMATIONS) => ({
    onClick: () => void changeOrAsk(what).catch(fail),
    'data-acts': 'immediately' as const,
  });
  const steps = userSteps(journal);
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
      {(task.archived ?? (status && steps.length > 0 && !isWorkflow(spec.work))) && (
        <GuardedButton queues={queues} onClick={() => setDialog('fresh')} {...(task.archived && { 'data-key': 'r' })}>
          Retry from start…
        </GuardedButton>
      )}
      {status && !task.archived && !isWorkflow(spec.work) && (
        <RetryFromButton task={task} journal={journal} onSubmit={(body) => change('retry', body)} />
      )}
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
      {dialog === 'fresh' && (
        <FreshDialog task={task} onSubmit={() => change('retry', { fresh: true })} onClose={close} />
      )}
      {typeof dialog === 'object' && (
        <CleanUpDialog taskId={taskId} cleanUps={dialog} onSubmit={(body) => change('retry', body)} onClose={close} />
      )}
      {dialog === 'signal' && <SignalDialog taskId={taskId} waits={waits} onSent={finish} onClose={close} />}
      {dialog === 'rerun' && <RerunDialog task={task} onClose={close} />}
    </>
  );
}

/** A copy made without "payloads" would lack its payload. */
function mayRerun({ spec: { queue, work } }: TaskReport): boolean {
  return may('payloads', [queue]) && (work.kind === 'handler' || may('commands', [queue]));
}

interface RetryFromProps extends Pick<Props, 'task' | 'journal'> {
  readonly onSubmit: (body: object) => Promise<void>;
}

function RetryFromButton({ task: { taskId, spec }, journal, onSubmit }: RetryFromProps) {
  const [isOpen, setIsOpen] = useState(false);
  const steps = userSteps(journal).filter(({ undoes }) => undoes === undefined);
  const close = () => setIsOpen(false);
  if (steps.length === 0) return null;
  return (
    <>
      <GuardedButton queues={[spec.queue]} onClick={() => setIsOpen(true)}>
        Retry from step…
      </GuardedButton>
      {isOpen && (
        <RetryFromDialog
          taskId={taskId}
          steps={steps}
          onSubmit={(body) => onSubmit(body).then(close)}
          onClose={close}
        />
      )}
    </>
  );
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

interface FreshProps {
  readonly task: TaskReport;
  readonly onSubmit: () => Promise<void>;
  readonly onClose: () => void;
}

function FreshDialog({ task: { taskId, archived, status }, ...handlers }: FreshProps) {
  const [cleanUps, setCleanUps] = useState<CleanUps | Error | undefined>(archived ? { cleanUps: [] } : undefined);
  useEffect(() => void (archived || readCleanUps(taskId).then(setCleanUps, setCleanUps)), [taskId, archived]);
  return (
    <FormDialog
      title="Retry from start?"
      verb="Retry from start"
      command={`reeve tasks retry ${taskId} --fresh`}
      isReady={cleanUps !== undefined}
      {...handlers}
    >
      <p>
        {archived
          ? 'This task is archived, so it runs as a new task. All its work is repeated, including any steps that succeeded.'
          : 'This discards the recorded results and all signals. Every step runs again, including those that succeeded.'}
      </p>
      {archived && status?.error?.undoFailed && <p>An undo did not complete, so reverse that work first.</p>}
      {cleanUps instanceof Error ? (
        <p class="error-text">{cleanUps.message}</p>
      ) : (
        cleanUps && <UndoWarning taskId={taskId} cleanUps={cleanUps} />
      )}
    </FormDialog>
  );
}
