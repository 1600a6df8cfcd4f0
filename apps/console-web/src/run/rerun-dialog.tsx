import type { TaskReport } from '@reeve/sdk';
import { toRerunOptions } from '@reeve/sdk-core/options/task-options';
import { isEncrypted } from '@reeve/tasks/encrypted';
import { ActionDialog } from '../components/actions/action-dialog.tsx';
import type { Fields } from '../components/controls.tsx';
import { CodeField } from '../components/controls.tsx';
import { navigate } from '../data/address.ts';
import { RequestError } from '../data/api.ts';
import { submitTask } from '../data/changes.ts';
import { formatJson, parseJsonObject } from '../data/parse-json.ts';
import { toMaskQuery } from '../data/revealed.ts';
import { useQuery } from '../data/use-query.ts';

/** Submits an edited copy of a task. */
export function RerunDialog({ task }: { readonly task: TaskReport }) {
  const isLarge = 'payloadBlob' in task.spec.work;
  const isCiphertext = 'payload' in task.spec.work && isEncrypted(task.spec.work.payload);
  const path = `/tasks/${task.taskId}/value?of=payload&${toMaskQuery(task.taskId)}`;
  const large = useQuery<{ readonly value: unknown }>(isLarge ? path : undefined, 'once');
  const change = ({ text }: Fields) => {
    const edited = parseJsonObject('The task', text('task'));
    if (!isLarge || 'payload' in edited) return submitTask(edited);
    if (large.is === 'ready') return submitTask({ ...edited, payload: large.data.value });
    throw large.is === 'failed' ? large.error : new RequestError({ detail: 'The payload is still loading.' });
  };
  return (
    <ActionDialog
      title="Edit and rerun"
      verb="Submit"
      change={change}
      isReady={!isLarge || large.is !== 'pending'}
      onDone={({ taskId }) => navigate(`/tasks/${taskId}`)}
    >
      <CodeField label="Task (JSON)" name="task" rows={14} defaultValue={formatJson(toRerunRequest(task))} />
      {isLarge && <p class="detail">The payload is too large to edit here. It is kept unless you add "payload".</p>}
      {isCiphertext && <p class="detail">The payload is encrypted. Leave it as it is to submit the same value.</p>}
      {'masked' in task && !isCiphertext && (
        <p class="detail">Replace each masked value, or reveal the values first.</p>
      )}
    </ActionDialog>
  );
}

function toRerunRequest(task: TaskReport): object {
  const { kind: _, ...work } = task.spec.work;
  return { ...('payloadBlob' in work ? { handler: work.handler } : work), ...toRerunOptions(task) };
}
