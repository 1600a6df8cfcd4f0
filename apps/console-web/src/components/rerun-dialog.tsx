import type { TaskReport } from '@reeve/sdk';
import { useState } from 'preact/hooks';
import { navigate } from '../data/address.ts';
import { post } from '../data/api.ts';
import { Dialog } from './dialog.tsx';

/** Submits an edited copy of a task. */
export function RerunDialog({ task, onClose }: { readonly task: TaskReport; readonly onClose: () => void }) {
  const [text, setText] = useState(() => JSON.stringify(toRerunRequest(task), null, 2));
  const [errorText, setErrorText] = useState('');
  const submit = async () => {
    try {
      const { taskId } = await post<{ readonly taskId: string }>('/tasks', JSON.parse(text) as object);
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
      {errorText && (
        <p class="refusal" role="alert">
          {errorText}
        </p>
      )}
      <form method="dialog" class="actions">
        <button type="submit" class="plain">
          Cancel
        </button>
        <button type="button" class="main" onClick={() => void submit()}>
          Submit
        </button>
      </form>
    </Dialog>
  );
}

/** Builds the request for a rerun. It omits options tied to the original, such as its times and deduplication key. */
function toRerunRequest({ taskId, spec }: TaskReport): object {
  const { work, queue, priority, timeoutMs, retry, repeat, keys, on, memoryMb, tags } = spec;
  const { kind: _, ...what } = work;
  return {
    ...what,
    queue,
    ...(priority !== 0 && { priority }),
    ...(timeoutMs > 0 && { timeoutMs }),
    ...(retry.attemptsMax > 1 && {
      retries: retry.attemptsMax - 1,
      backoffMs: retry.backoffMs,
      backoffMaxMs: retry.backoffMaxMs,
    }),
    ...(repeat === 'once' && { repeat }),
    ...(keys && { keys }),
    ...(on && { on }),
    ...(memoryMb !== undefined && { memoryMb }),
    ...(tags && { tags }),
    retryOf: taskId,
  };
}
