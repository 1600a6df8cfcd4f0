import type { OpenWait } from '@reeve/sdk';
import { useState } from 'preact/hooks';
import { FormDialog } from '../components/dialogs/form-dialog.tsx';
import { shellWord } from '../components/dialogs/shell-word.ts';
import { post } from '../data/api.ts';
import { parsePayload } from '../data/parse-payload.ts';

interface Props {
  readonly taskId: string;
  readonly waits: readonly OpenWait[];
  readonly onSent: (notice: string) => void;
  readonly onClose: () => void;
}

/** Sends a signal to a durable task or workflow. */
export function SignalDialog({ taskId, waits: current, onSent, onClose }: Props) {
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
  const [typedPayload, setPayload] = useState('');
  // Sending again after a lost response must not deliver the signal twice.
  const [id] = useState(() => `console-${crypto.getRandomValues(new Uint32Array(3)).join('-')}`);
  const [name, payload] = [typedName.trim(), typedPayload.trim()];
  const send = async () => {
    const body = { id, ...(wait && { wait }), ...(payload && { payload: parsePayload(payload) }) };
    await post(`/tasks/${taskId}/signals/${encodeURIComponent(name)}`, body);
    onSent(`Signal "${name}" sent.`);
  };
  const flag = payload && ` --payload ${shellWord(payload.replaceAll(/(?<!\s)\s*\n\s*/g, ' '))}`;
  const waitFlag = wait === undefined ? '' : ` --wait ${shellWord(wait.name)}`;
  return (
    <FormDialog
      title="Send signal"
      verb="Send signal"
      command={name && `reeve tasks signal ${taskId} ${shellWord(name)}${waitFlag}${flag}`}
      isReady={name !== ''}
      onSubmit={send}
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
        <textarea
          rows={5}
          spellcheck={false}
          value={typedPayload}
          onInput={({ currentTarget }) => setPayload(currentTarget.value)}
        />
      </label>
    </FormDialog>
  );
}
