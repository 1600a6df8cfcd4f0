import { Button, SearchField } from '../components/controls.tsx';
import { countText, numberText } from '../components/text/format.ts';
import { countStates, type Item, isSearching, type StepSearch, searchSteps } from './model/step-folds.ts';

/** Fewer steps are easier to read than to search. */
const SEARCHED_MIN = 8;

interface Props {
  readonly items: readonly Item[];
  readonly search: StepSearch;
  readonly onChange: (search: StepSearch) => void;
}

/** Filters the steps of the timeline by name and state. */
export function StepSearchBar({ items, search, onChange }: Props) {
  const total = items.filter(({ isStep }) => isStep).length;
  if (total < SEARCHED_MIN && !isSearching(search)) return null;
  const counts = new Map(countStates(items));
  if (search.state !== undefined && !counts.has(search.state)) counts.set(search.state, 0);
  return (
    <div class="bar step-search">
      <SearchField label="Search steps" value={search.text} onText={(text) => onChange({ ...search, text })} />
      <fieldset class="status-filter" aria-label="Filter steps by state">
        {[...counts].map(([state, count]) => (
          <Button
            key={state}
            class="chip"
            aria-pressed={state === search.state}
            onClick={() => onChange({ ...search, state: state === search.state ? undefined : state })}
          >
            {numberText(count)} {state}
          </Button>
        ))}
      </fieldset>
      <span class="detail" role="status">
        {isSearching(search) && `${numberText(searchSteps(items, search).length)} of ${countText(total, 'step')}`}
      </span>
    </div>
  );
}
