import type { TaskReport } from '@reeve/sdk';
import { toRerunOptions } from '@reeve/sdk/options';
import { isEncrypted } from '@reeve/tasks/encrypted';
import { useState } from 'preact/hooks';
import { Dialog } from '../components/dialogs/dialog.tsx';
import { navigate } from '../data/address.ts';
import { fetchPayload, post } from '../data/api.ts';

/** Submits an edited copy of a task. */
export function RerunDialog({ task, onClose }: { readonly task: TaskReport; readonly onClose: () => void }) {
  const [text, setText] = useState(() => JSON.stringify(toRerunRequest(task), null, 2));
  const [errorText, setErrorText] = useState('');
  const isLarge = 'payloadBlob' in task.spec.work;
  const isCiphertext = 'payload' in task.spec.work && isEncrypted(task.spec.work.payload);
  const submit = async () => {
    try {
      const edited = JSON.parse(text) as object;
      const kept = isLarge && !('payload' in edited) && { payload: await fetchPayload(task.taskId) };
      const { taskId } = await post<{ readonly taskId: string }>('/tasks', { ...edited, ...kept });
      onClose();
      navigate(`/tasks/${taskId}`);
    } catch (error) {
      setErrorText((error as Error).message);
    }
  };
  return (
    <Dialog title="Edit and rerun" onClose={onClose}>
      <label class="field">
        Task (JSON)
        <textarea
          rows={14}
          spellcheck={false}
          value={text}
          onInput={({ currentTarget }) => setText(currentTarget.value)}
        />
      </label>
      {isLarge && <p class="detail">The payload is too large to edit here. It is kept unless you add "payload".</p>}
      {isCiphertext && <p class="detail">The payload is encrypted. Leave it as it is to submit the same value.</p>}
      {'masked' in task && !isCiphertext && (
        <p class="detail">Replace each masked value, or reveal the values first.</p>
      )}
      {errorText && (
        <p class="error-text" role="alert">
          {errorText}
        </p>
      )}
      <form method="dialog" class="actions">
        <button type="submit" class="secondary">
          Cancel
        </button>
        <button type="button" class="primary" onClick={() => void submit()}>
          Submit
        </button>
      </form>
    </Dialog>
  );
}

function toRerunRequest(task: TaskReport): object {
  const { kind: _, ...work } = task.spec.work;
  return { ...('payloadBlob' in work ? { handler: work.handler } : work), ...toRerunOptions(task) };
}
