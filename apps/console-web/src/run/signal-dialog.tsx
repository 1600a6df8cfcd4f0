import type { OpenWait } from '@reeve/sdk';
import { useState } from 'preact/hooks';
import { ActionDialog } from '../components/actions/action-dialog.tsx';
import { createKey } from '../components/actions/use-action.ts';
import { Button, CodeField, Field, SelectField } from '../components/controls.tsx';
import { signalTask } from '../data/changes.ts';
import { parseJson } from '../data/parse-json.ts';

interface Props {
  readonly taskId: string;
  /** As when the dialog opened. If another user answers first, this signal must not go to the next wait. */
  readonly waits: readonly OpenWait[];
}

/** Sends a signal to a durable task or workflow. */
export function SignalDialog({ taskId, waits }: Props) {
  const [waitName, setWaitName] = useState(waits[0]?.name ?? '');
  const wait = waits.find((one) => one.name === waitName);
  const names = [...new Set((wait === undefined ? waits : [wait]).flatMap(({ signals }) => signals))];
  const [typedName, setName] = useState(names[0] ?? '');
  const selectWait = (selected: string) => {
    const signals = waits.find((one) => one.name === selected)?.signals;
    setWaitName(selected);
    if (signals?.includes(typedName) === false) setName(signals[0] ?? '');
  };
  // Without a wait or an id, a task refuses a second signal of one name.
  const [id] = useState(createKey);
  const name = typedName.trim();
  return (
    <ActionDialog
      title="Send signal"
      verb="Send signal"
      change={({ text }) =>
        signalTask(taskId, name, {
          id: wait ? undefined : id,
          wait,
          payload: parseJson('The payload', text('payload')),
        })
      }
      isReady={name !== ''}
    >
      {waits.length > 0 && (
        <SelectField
          look="field"
          label="Wait"
          options={[...waits.map((one) => one.name), ['', 'Any wait, including a later one']]}
          value={waitName}
          onChoose={selectWait}
        />
      )}
      <Field label="Signal name" value={typedName} aria-describedby="awaited" onText={setName} />
      <p class="detail" id="awaited">
        {names.length > 0 && 'The task is waiting for: '}
        {names.map((one) => (
          <Button key={one} class="chip" aria-pressed={one === name} onClick={() => setName(one)}>
            {one}
          </Button>
        ))}
        {wait === undefined && ' The signal is buffered until a wait takes it.'}
      </p>
      <CodeField label="Payload (JSON, optional)" rows={5} name="payload" />
    </ActionDialog>
  );
}
