import { useState } from 'preact/hooks';
import { FormDialog } from '../components/dialogs/form-dialog.tsx';
import { type CleanUps, needsConfirmation } from '../data/clean-ups.ts';

const NAMED_MAX = 10;

interface WarningProps {
  readonly taskId: string;
  readonly cleanUps: CleanUps;
}

interface Props extends WarningProps {
  readonly onSubmit: (body: { readonly fresh: boolean }) => Promise<void>;
  readonly onClose: () => void;
}

/** Asks whether a task whose clean-up has run starts over or resumes. */
export function CleanUpDialog({ taskId, cleanUps, onSubmit, onClose }: Props) {
  const isAboutSignals = !needsConfirmation({ ...cleanUps, awaitedAgain: [] });
  // Starting over would repeat the work that an undo has left in place.
  const [fresh, setFresh] = useState(cleanUps.notUndone === undefined && !isAboutSignals);
  return (
    <FormDialog
      title={isAboutSignals ? 'Retry and discard signals?' : 'Retry after a clean-up?'}
      verb={fresh ? 'Retry from start' : 'Resume'}
      command={`reeve tasks retry ${taskId}${fresh ? ' --fresh' : ''}`}
      onSubmit={() => onSubmit({ fresh })}
      onClose={onClose}
    >
      <CleanUpWarning taskId={taskId} cleanUps={cleanUps} />
      <label class="choice">
        <input type="radio" name="how" checked={fresh} onChange={() => setFresh(true)} />
        Retry from start: every step runs again, including those that succeeded.
      </label>
      <label class="choice">
        <input type="radio" name="how" checked={!fresh} onChange={() => setFresh(false)} />
        Resume: the steps that succeeded keep their results.
      </label>
    </FormDialog>
  );
}

const SIGNAL_RISKS = [
  {
    kind: undefined,
    intro:
      'These steps lose their earlier signals, and wait again. If a signal still holds, send it again after the retry:',
  },
  {
    kind: 'uncertain',
    intro:
      'These signals may be kept or awaited again, because a step in front of them runs again. A new child has a new task id:',
  },
  {
    kind: 'reopened',
    intro: 'These waits open again behind a step that runs again. Earlier links and buttons will answer them:',
  },
];

export function CleanUpWarning({ taskId, cleanUps }: WarningProps) {
  const { kept = [], awaitedAgain = [], repeated = [] } = cleanUps;
  return (
    <>
      <UndoWarning taskId={taskId} cleanUps={cleanUps} />
      <NamedList taskId={taskId} intro="Resuming may run these steps again too:" items={repeated.map(toItem)} />
      <NamedList
        taskId={taskId}
        intro="These clean-up steps have run, and may have reversed steps that succeeded:"
        items={cleanUps.cleanUps.filter(({ incomplete }) => !incomplete).map(toItem)}
      />
      <NamedList
        taskId={taskId}
        intro="Resuming keeps these results, although they may have used or approved a step that runs again:"
        items={kept.map((one) => ({ ...one, note: `(${one.kind}, after ${one.after})` }))}
      />
      {SIGNAL_RISKS.map(({ kind, intro }) => (
        <NamedList
          key={intro}
          taskId={taskId}
          intro={intro}
          items={awaitedAgain
            .filter((one) => one.kind === kind)
            .map((one) => ({ ...toItem(one), note: `(${one.signals.join(' or ')})` }))}
        />
      ))}
    </>
  );
}

export function UndoWarning({ taskId, cleanUps: { notUndone = [] } }: WarningProps) {
  return (
    <NamedList
      taskId={taskId}
      intro="These steps were not undone. Starting them over repeats their work, so reverse it first:"
      items={notUndone.map(toItem)}
    />
  );
}

function toItem({ taskId, step }: { readonly taskId: string; readonly step: string }) {
  return { taskId, name: step };
}

interface ListProps {
  readonly taskId: string;
  readonly intro: string;
  readonly items: readonly { readonly taskId: string; readonly name: string; readonly note?: string }[];
}

function NamedList({ taskId, intro, items }: ListProps) {
  if (items.length === 0) return null;
  return (
    <>
      <p>{intro}</p>
      <ul class="plain-list">
        {items.slice(0, NAMED_MAX).map((one) => (
          <li key={`${one.taskId} ${one.name} ${one.note}`}>
            <strong>{one.name}</strong> {one.note}{' '}
            {one.taskId !== taskId && <a href={`/tasks/${one.taskId}`}>in a child task</a>}
          </li>
        ))}
        {items.length > NAMED_MAX && <li>and more</li>}
      </ul>
    </>
  );
}
