import type { VNode } from 'preact';
import { Fragment } from 'preact';
import { useCallback, useMemo, useState } from 'preact/hooks';
import { Button } from '../components/controls.tsx';
import { countText, durationText, numberText } from '../components/text/format.ts';
import { StatusBadge } from '../components/text/status.tsx';
import {
  type Fold,
  type FoldView,
  foldLoops,
  type Item,
  isSearching,
  listLines,
  type StepSearch,
  searchSteps,
  summarize,
} from './model/step-folds.ts';
import { RowContext, TimelineRow, WideRow } from './timeline.tsx';

const MATCHES_PER_PAGE = 50;
const NO_SEARCH: StepSearch = { text: '' };

/** The search of a timeline, and the row that a link has asked for. */
export interface Finder {
  readonly search: StepSearch;
  readonly setSearch: (search: StepSearch) => void;
  readonly wantedKey: string | undefined;
  /** Ends the search, and expands and focuses the row with this key. */
  readonly reveal: (key: string) => void;
  readonly onRevealed: () => void;
}

export function useFinder(): Finder {
  const [search, setSearch] = useState(NO_SEARCH);
  const [wantedKey, setWantedKey] = useState<string>();
  const reveal = (key: string) => {
    setSearch(NO_SEARCH);
    setWantedKey(key);
  };
  return { search, setSearch, wantedKey, reveal, onRevealed: useCallback(() => setWantedKey(undefined), []) };
}

interface Props<T extends Item> {
  readonly items: readonly T[];
  readonly depth: number;
  readonly finder: Finder | undefined;
  readonly renderItem: (item: T, depth: number) => VNode;
}

/** Shows rows with their loops folded, or the matches of a search. It is one flat list, so a row keeps its state and focus when a fold forms around it. */
export function FoldedRows<T extends Item>({ items, depth, finder, renderItem }: Props<T>) {
  const [view, setView] = useState<FoldView>({ openFolds: new Set(), keptItems: new Set() });
  const search = finder?.search ?? NO_SEARCH;
  const [more, setMore] = useState({ search, limit: MATCHES_PER_PAGE });
  const limit = more.search === search ? more.limit : MATCHES_PER_PAGE;
  const parts = useMemo(() => foldLoops(items), [items]);
  const matches = isSearching(search) ? searchSteps(items, search) : undefined;
  const keep = (key: string) =>
    setView((old) => (old.keptItems.has(key) ? old : { ...old, keptItems: new Set([...old.keptItems, key]) }));
  return (
    <>
      {listLines(matches?.slice(0, limit) ?? parts, view, depth).map((line) => {
        if (line.kind === 'fold') {
          const { fold, isOpen } = line;
          const onToggle = () => setView((old) => toggleFold(old, fold));
          return <FoldRow key={fold.key} fold={fold} depth={line.depth} isOpen={isOpen} onToggle={onToggle} />;
        }
        const { key } = line.item;
        const handle = { keep: () => keep(key), onRevealed: finder?.wantedKey === key ? finder.onRevealed : undefined };
        return (
          <RowContext.Provider key={key} value={handle}>
            {renderItem(line.item, line.depth)}
          </RowContext.Provider>
        );
      })}
      {matches?.length === 0 && (
        <WideRow depth={depth}>
          <span class="detail">No step matches.</span>
        </WideRow>
      )}
      {matches !== undefined && matches.length > limit && (
        <WideRow depth={depth}>
          <Button onClick={() => setMore({ search, limit: limit + MATCHES_PER_PAGE })}>
            Show more ({numberText(matches.length - limit)} remaining)
          </Button>
        </WideRow>
      )}
    </>
  );
}

/** Closing a fold also hides the steps that the user has read in it. */
function toggleFold({ openFolds, keptItems }: FoldView, { key, items }: Fold): FoldView {
  if (!openFolds.has(key)) return { openFolds: new Set([...openFolds, key]), keptItems };
  const inside = new Set(items.map((item) => item.key));
  return {
    openFolds: new Set([...openFolds].filter((one) => one !== key)),
    keptItems: new Set([...keptItems].filter((one) => !inside.has(one))),
  };
}

interface FoldRowProps {
  readonly fold: Fold;
  readonly depth: number;
  readonly isOpen: boolean;
  readonly onToggle: () => void;
}

/** One row for the steps of a loop. */
function FoldRow({ fold: { name, items }, depth, isOpen, onToggle }: FoldRowProps) {
  const { status, counts, period, workMs } = summarize(items);
  const note = (
    <>
      {countText(items.length, 'step')}:{' '}
      {[...counts].map(([state, count], at) => (
        <Fragment key={state}>
          {at > 0 && ', '}
          <span class={state === 'failed' ? 'fold-failures' : undefined}>
            {numberText(count)} {state}
          </span>
        </Fragment>
      ))}
      {workMs > 0 && ` · ${durationText(workMs)} in steps`}
    </>
  );
  return (
    <TimelineRow
      depth={depth}
      icon="layers"
      status={status}
      name={name}
      note={note}
      badge={
        <StatusBadge
          is={status}
          word={status === 'failed' ? `${numberText(counts.get('failed') ?? 0)} failed` : undefined}
        />
      }
      period={period}
      fold={{ isOpen, onToggle }}
    />
  );
}
