import type { IconName } from '../components/text/icon.tsx';
import { JsonView } from '../components/text/json-view.tsx';
import { LargeValue } from '../components/text/large-value.tsx';
import { iconOf, StatusBadge } from '../components/text/status.tsx';
import { Time } from '../components/text/text.tsx';
import { listTryPeriods, type RunEvent } from './model/run-events.ts';
import { StepTries } from './step-tries.tsx';
import { ErrorDetails } from './task-error.tsx';
import { TimelineRow, WideRow } from './timeline.tsx';

const ICONS: Readonly<Record<Exclude<RunEvent['kind'], 'wait'>, IconName>> = {
  attempt: 'server',
  step: 'box',
  sleep: 'sleeping',
  signal: 'signal',
};

interface Props {
  readonly taskId: string;
  readonly event: RunEvent;
  readonly isWait: boolean;
  readonly depth: number;
}

/** A wait, attempt, step, sleep or signal. It expands to show its tries, and a result, a payload or an error. */
export function EventRow({ taskId, event, isWait, depth }: Props) {
  const { kind, name, status, word, note, until, origin, value, blob, entryName, error, tries } = event;
  // The last try has the same error, unless a cancellation or a limit has ended the step.
  const ownError = tries?.at(-1)?.failure?.error.message === error?.message ? undefined : error;
  const isEntry = kind !== 'wait' && kind !== 'attempt';
  const label = (
    <>
      {[isEntry && kind, origin].filter(Boolean).join(' ')}
      {until !== undefined && (
        <>
          {' '}
          until <Time at={until} />
        </>
      )}
    </>
  );
  return (
    <TimelineRow
      depth={depth}
      icon={kind === 'wait' ? iconOf(status) : ICONS[kind]}
      status={status}
      name={name}
      label={label}
      note={note}
      badge={word !== '' && <StatusBadge is={status} word={word} />}
      period={event}
      isWait={isWait}
      work={listTryPeriods(event)}
    >
      {(value !== undefined || (blob ?? error ?? tries) !== undefined) && (
        <WideRow depth={depth + 1}>
          {tries && <StepTries tries={tries} />}
          {ownError && <ErrorDetails error={ownError} />}
          {value !== undefined && (
            <JsonView name={`${kind === 'signal' ? 'payload' : 'result'} of ${name}`} value={value} />
          )}
          {blob && (
            <LargeValue taskId={taskId} of={entryName === undefined ? undefined : { step: entryName }} blob={blob} />
          )}
        </WideRow>
      )}
    </TimelineRow>
  );
}
