import type { OpenWait } from '@reeve/sdk';
import { useState } from 'preact/hooks';
import { ActionDialog } from '../components/actions/action-dialog.tsx';
import { createKey } from '../components/actions/use-action.ts';
import { signalTask } from '../data/changes.ts';
import { parseJson } from '../data/parse-json.ts';

interface Props {
  readonly taskId: string;
  readonly waits: readonly OpenWait[];
  readonly onClose: () => void;
}

/** Sends a signal to a durable task or workflow. */
export function SignalDialog({ taskId, waits: current, onClose }: Props) {
  // If another user answers first, this signal must not go to the wait that the task opens next.
  const [waits] = useState(current);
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
      onClose={onClose}
    >
      {waits.length > 0 && (
        <label class="field">
          Wait
          <select value={waitName} onChange={({ currentTarget }) => selectWait(currentTarget.value)}>
            {waits.map((one) => (
              <option key={one.name} value={one.name}>
                {one.name}
              </option>
            ))}
            <option value="">Any wait, including a later one</option>
          </select>
        </label>
      )}
      <label class="field">
        Signal name
        <input
          value={typedName}
          autocomplete="off"
          aria-describedby="awaited"
          onInput={({ currentTarget }) => setName(currentTarget.value)}
        />
      </label>
      <p class="detail" id="awaited">
        {names.length > 0 && 'The task is waiting for: '}
        {names.map((one) => (
          <button key={one} type="button" class="chip" aria-pressed={one === name} onClick={() => setName(one)}>
            {one}
          </button>
        ))}
        {wait === undefined && ' The signal is buffered until a wait takes it.'}
      </p>
      <label class="field">
        Payload (JSON, optional)
        <textarea rows={5} spellcheck={false} name="payload" />
      </label>
    </ActionDialog>
  );
}
