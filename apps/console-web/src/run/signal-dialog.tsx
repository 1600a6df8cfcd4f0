import { useState } from 'preact/hooks';
import { FormDialog } from '../components/dialogs/form-dialog.tsx';
import { shellWord } from '../components/dialogs/shell-word.ts';
import { post, RequestError } from '../data/api.ts';

interface Props {
  readonly taskId: string;
  /** The signal names that the task is waiting for. */
  readonly awaited: readonly string[];
  readonly onSent: (notice: string) => void;
  readonly onClose: () => void;
}

/** Sends a signal to a durable task or workflow. */
export function SignalDialog({ taskId, awaited, onSent, onClose }: Props) {
  const names = [...new Set(awaited)];
  const [typedName, setName] = useState(names[0] ?? '');
  const [typedPayload, setPayload] = useState('');
  // Sending again after a lost response must not deliver the signal twice.
  const [id] = useState(() => `console-${crypto.getRandomValues(new Uint32Array(3)).join('-')}`);
  const [name, payload] = [typedName.trim(), typedPayload.trim()];
  const send = async () => {
    const body = { id, ...(payload && { payload: parsePayload(payload) }) };
    await post(`/tasks/${taskId}/signals/${encodeURIComponent(name)}`, body);
    onSent(`Signal "${name}" sent.`);
  };
  const flag = payload && ` --payload ${shellWord(payload.replaceAll(/(?<!\s)\s*\n\s*/g, ' '))}`;
  return (
    <FormDialog
      title="Send signal"
      verb="Send signal"
      command={name && `reeve tasks signal ${taskId} ${shellWord(name)}${flag}`}
      isReady={name !== ''}
      onSubmit={send}
      onClose={onClose}
    >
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
        {!names.includes(name) && ' Any other signal is buffered until the task waits for it.'}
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

function parsePayload(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    const detail = `The payload is not valid JSON: ${(error as Error).message}. Example: {"by": "ada"}`;
    throw new RequestError({ code: 'invalid_argument', detail });
  }
}
