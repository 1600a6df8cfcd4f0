import { useEffect } from 'preact/hooks';
import { GuardedButton } from '../components/buttons/guarded-button.tsx';
import { Button } from '../components/controls.tsx';
import { reveal, revealedTask } from '../data/revealed.ts';
import { useStore } from '../data/store.ts';
import type { Run } from './model/run-events.ts';

/** Says that sensitive values are masked, and offers a user with the right to reveal them. */
export function RevealButton({ run: { task, journal } }: { readonly run: Run }) {
  const isRevealed = useStore(revealedTask) === task.taskId;
  if (isRevealed)
    return (
      <p class="row-actions">
        <span class="detail">Sensitive values are shown. The audit log has recorded this.</span>
        <Button onClick={() => revealedTask.set(undefined)}>Mask</Button>
      </p>
    );
  if ('omitted' in task || !('masked' in task || (journal !== undefined && 'masked' in journal))) return null;
  return <MaskedNotice taskId={task.taskId} queue={task.spec.queue} text="Sensitive values are masked." />;
}

export function MaskedNotice({ taskId, queue, text }: Readonly<Record<'taskId' | 'queue' | 'text', string>>) {
  return (
    <p class="row-actions">
      <span class="detail">{text}</span>
      <GuardedButton needs="reveal" queues={[queue]} onClick={() => reveal(taskId)}>
        Reveal
      </GuardedButton>
    </p>
  );
}

/** Masks the values again when the user leaves the task. */
export function useMaskOnLeave(taskId: string): void {
  useEffect(() => () => revealedTask.set(undefined), [taskId]);
}
