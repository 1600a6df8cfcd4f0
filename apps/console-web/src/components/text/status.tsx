import { useNow } from '../../data/clock.ts';
import { type Status, type StatusFields, toBadgeStatus } from '../../data/task-status.ts';
import { durationText } from './format.ts';
import { Icon, type IconName } from './icon.tsx';

const WORDS: Partial<Record<Status, string>> = { open: 'pending', signal: 'awaiting signal' };

export function iconOf(status: Status): IconName {
  if (status === 'waiting') return 'ready';
  return status === 'open' ? 'pending' : status;
}

/** A status as a coloured icon. The text next to it must name the status. */
export function StatusIcon({ is }: { readonly is: Status }) {
  return <Icon name={iconOf(is)} status={is} />;
}

/** Shows a status as icon, word and colour, so that it never depends on colour alone. */
export function StatusBadge({ is, word }: { readonly is: Status; readonly word?: string | undefined }) {
  return (
    <span class="badge" data-status={is}>
      <StatusIcon is={is} /> {word ?? WORDS[is] ?? is}
    </span>
  );
}

/** A task's status, with the time until a delayed or retrying task starts. */
export function State({ task }: { readonly task: StatusFields }) {
  const { notBefore = 0 } = task;
  const now = useNow({ isTicking: task.state === 'waiting' && notBefore > Date.now() });
  const status = toBadgeStatus(task, now);
  const isCountingDown = (status === 'delayed' || status === 'retrying') && notBefore > now;
  return (
    <>
      <StatusBadge is={status} />
      {isCountingDown && <span class="countdown"> in {roughDuration(notBefore - now)}</span>}
    </>
  );
}

/** Rounds to one unit, which keeps the column narrow. */
function roughDuration(ms: number): string {
  const unit = [86_400_000, 3_600_000, 60_000].find((one) => ms >= one) ?? 1_000;
  return durationText(Math.max(1, Math.round(ms / unit)) * unit);
}
