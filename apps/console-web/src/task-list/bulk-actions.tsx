import { useState } from 'preact/hooks';
import { GuardedButton } from '../components/buttons/guarded-button.tsx';
import { type PendingChange, pendingChange } from '../components/dialogs/change-dialog.tsx';
import { countText } from '../components/text/format.ts';
import type { Filter } from '../data/address.ts';
import { post } from '../data/api.ts';
import { listQueues } from '../data/operable.ts';
import { findLimit } from '../data/session.ts';

const FINISHED = ['succeeded', 'failed', 'cancelled', 'lost', 'expired'];

/** Each change, with the states that it can apply to. */
const CHANGES: readonly { do: PendingChange['do']; verb: string; key?: string; states: readonly string[] }[] = [
  { do: 'retry', verb: 'Retry', key: 'r', states: FINISHED },
  { do: 'cancel', verb: 'Cancel', key: 'c', states: ['waiting', 'running'] },
  { do: 'move', verb: 'Move', states: ['waiting'] },
  { do: 'delete', verb: 'Delete', states: FINISHED },
];

interface Props {
  /** Whether the filter may match a task that the user can change. */
  readonly hasTasks: boolean;
  readonly filter: Filter;
  readonly selected: ReadonlySet<string>;
  readonly onDone: () => void;
}

/** Actions on the selected tasks, or on all tasks that match a filter. The unfiltered list offers none. */
export function BulkActions({ filter, hasTasks, selected, onDone }: Props) {
  const [notice, setNotice] = useState('');
  const each = async (what: 'retry' | 'cancel') => {
    const results = await Promise.allSettled([...selected].map((taskId) => post(`/tasks/${taskId}/${what}`)));
    const skipped = results.filter(({ status }) => status === 'rejected').length;
    const done = results.length - skipped;
    const summary = `${what === 'retry' ? 'Retried' : 'Cancelled'} ${countText(done, 'task')}.`;
    const failure = results.find((result) => result.status === 'rejected')?.reason as Error | undefined;
    setNotice(failure === undefined ? summary : `${summary} ${skipped} skipped: ${failure.message}`);
    onDone();
  };
  const states = 'phase' in filter || 'awaitingSignal' in filter ? ['waiting'] : filter.state && [filter.state].flat();
  const isOffered = selected.size === 0 && hasTasks && Object.keys(filter).some((name) => name !== 'rootsOnly');
  // Only a task without attempts can be moved.
  const haveAttempts = 'awaitingSignal' in filter || filter.phase === 'sleeping' || filter.phase === 'retrying';
  // A move needs the right in both queues.
  const canMove = !haveAttempts && findLimit('operate')?.length !== 1;
  const offered = CHANGES.filter((change) => change.do !== 'move' || canMove).filter(
    (change) => isOffered && (!states || states.some((one) => change.states.includes(one))),
  );
  return (
    <div class="row-actions">
      <span role="status">{notice}</span>
      {selected.size > 0 && (
        <>
          <GuardedButton queues="any" onClick={() => void each('retry')} data-key="r" data-acts="immediately">
            Retry {selected.size} selected
          </GuardedButton>
          <GuardedButton queues="any" onClick={() => void each('cancel')} data-key="c" data-acts="immediately">
            Cancel {selected.size} selected
          </GuardedButton>
        </>
      )}
      {offered.map(({ do: what, verb, key }) => (
        <GuardedButton
          key={what}
          queues={listQueues(filter)}
          onClick={() => pendingChange.set({ do: what, filter })}
          {...(key && { 'data-key': key })}
        >
          {verb} all…
        </GuardedButton>
      ))}
    </div>
  );
}
