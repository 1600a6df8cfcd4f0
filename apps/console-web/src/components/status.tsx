import type { TaskSummary } from '@reeve/console/answers';
import { durationText } from './format.ts';
import { Icon, type IconName } from './icon.tsx';

/** The status of a task, a step or a resource. A waiting task is ready, delayed, retrying or sleeping. */
export type Status =
  | TaskSummary['state']
  | 'ready'
  | 'delayed'
  | 'retrying'
  | 'sleeping'
  | 'open'
  | 'skipped'
  | 'paused'
  | 'warning';

function iconOf(status: Status): IconName {
  if (status === 'waiting') return 'ready';
  return status === 'open' ? 'pending' : status;
}

/** A status as a coloured icon. The text next to it must name the status. */
export function StatusIcon({ is }: { readonly is: Status }) {
  return <Icon name={iconOf(is)} status={is} />;
}

/** Shows a status as icon, word and colour, so that it never depends on colour alone. */
export function StatusBadge({ is, word = is }: { readonly is: Status; readonly word?: string }) {
  return (
    <span class="badge" data-status={is}>
      <StatusIcon is={is} /> {word}
    </span>
  );
}

/** A task's status, including a pending retry or delay. */
export function State({ task }: { readonly task: Pick<TaskSummary, 'state' | 'notBefore' | 'attempts'> }) {
  const { state, notBefore = 0, attempts } = task;
  if (state !== 'waiting') return <StatusBadge is={state} />;
  const inMs = notBefore - Date.now();
  const later = inMs > 0 ? ` in ${durationText(inMs)}` : '';
  if (attempts > 0) return <StatusBadge is="retrying" word={`retrying${later}`} />;
  return inMs > 0 ? <StatusBadge is="delayed" word={`starts${later}`} /> : <StatusBadge is="ready" />;
}
