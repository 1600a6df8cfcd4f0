import type { TaskPage } from '@reeve/console/answers';
import { countText } from '../text/format.ts';
import { Time } from '../text/text.tsx';

type Coverage = Pick<TaskPage, 'reading' | 'searchedSince' | 'completeTo' | 'incomplete'>;

/** Explains why a list may be incomplete. */
export function Completeness({ of }: { readonly of: Coverage }) {
  const { reading, searchedSince, completeTo, incomplete } = of;
  return (
    <>
      {reading && <p class="note">Still loading {countText(reading.tasks, 'task')}. Results may be incomplete.</p>}
      {incomplete && <p class="note">{incomplete.message}</p>}
      {searchedSince !== undefined && (
        <p class="note">
          Only tasks submitted since <Time at={searchedSince} /> were searched. Older payloads are not indexed.
        </p>
      )}
      {completeTo !== undefined && (
        <p class="note">
          The task index is full. Some tasks submitted before <Time at={completeTo} /> are not shown.
        </p>
      )}
    </>
  );
}
