import type { TaskSummary } from '@reeve/console/answers';
import { ActionButton } from '../components/actions/action-button.tsx';
import { ActionDialog } from '../components/actions/action-dialog.tsx';
import { DialogButton } from '../components/buttons/guarded-button.tsx';
import { ChangeDialog, type PendingChange } from '../components/dialogs/change-dialog.tsx';
import type { Selection } from '../components/tables/use-selection.ts';
import { countText } from '../components/text/format.ts';
import type { Filter } from '../data/address.ts';
import { cancelSelected, retrySelected } from '../data/changes.ts';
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
  readonly selection: Selection;
}

/** Actions on the selected tasks, or on all tasks that match a filter. The unfiltered list offers none. */
export function BulkActions({ filter, hasTasks, selection }: Props) {
  const states = 'phase' in filter || 'awaitingSignal' in filter ? ['waiting'] : filter.state && [filter.state].flat();
  const isOffered =
    selection.selected.length === 0 && hasTasks && Object.keys(filter).some((name) => name !== 'rootsOnly');
  // Only a task without attempts can be moved.
  const haveAttempts = 'awaitingSignal' in filter || filter.phase === 'sleeping' || filter.phase === 'retrying';
  // A move needs the right in both queues.
  const canMove = !haveAttempts && findLimit('operate')?.length !== 1;
  const offered = CHANGES.filter((change) => change.do !== 'move' || canMove).filter(
    (change) => isOffered && (!states || states.some((one) => change.states.includes(one))),
  );
  return (
    <div class="row-actions">
      <SelectionActions {...selection} />
      {offered.map(({ do: what, verb, key }) => (
        <DialogButton
          key={what}
          queues={listQueues(filter)}
          data-key={key}
          dialog={<ChangeDialog do={what} filter={filter} />}
        >
          {verb} all…
        </DialogButton>
      ))}
    </div>
  );
}

/** Each button covers the selected tasks that it applies to. Succeeded tasks run again only after a confirmation. */
function SelectionActions({ selected, select }: Selection) {
  const unfinished = selected.filter(({ finishedAt }) => finishedAt === undefined);
  const succeeded = selected.filter(({ state }) => state === 'succeeded');
  const failed = selected.filter((task) => !unfinished.includes(task) && !succeeded.includes(task));
  const deselect = (tasks: readonly TaskSummary[]) =>
    select(
      tasks.map(({ taskId }) => taskId),
      'remove',
    );
  const title = `Run ${countText(succeeded.length, 'succeeded task')} again?`;
  const repeat = <ActionDialog title={title} verb="Retry" change={() => retrySelected(succeeded)} />;
  return (
    <>
      {' '}
      {failed.length > 0 && (
        <ActionButton queues="any" data-key="r" change={() => retrySelected(failed)} onDone={() => deselect(failed)}>
          Retry {failed.length} selected
        </ActionButton>
      )}
      {succeeded.length > 0 && (
        <DialogButton queues="any" data-key="r" dialog={repeat}>
          Retry {succeeded.length} succeeded…
        </DialogButton>
      )}
      {unfinished.length > 0 && (
        <ActionButton
          queues="any"
          data-key="c"
          change={() => cancelSelected(unfinished)}
          onDone={() => deselect(unfinished)}
        >
          Cancel {unfinished.length} selected
        </ActionButton>
      )}
    </>
  );
}
