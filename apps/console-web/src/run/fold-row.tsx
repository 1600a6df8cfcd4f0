import { Fragment } from 'preact';
import { countText, durationText, numberText } from '../components/text/format.ts';
import { StatusBadge } from '../components/text/status.tsx';
import { type Fold, summarize } from './model/step-folds.ts';
import { TimelineRow } from './timeline.tsx';

interface Props {
  readonly fold: Fold;
  readonly depth: number;
  readonly isOpen: boolean;
  readonly onToggle: () => void;
}

/** One row for the steps of a loop. */
export function FoldRow({ fold: { name, items }, depth, isOpen, onToggle }: Props) {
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
