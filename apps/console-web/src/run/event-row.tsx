import type { IconName } from '../components/text/icon.tsx';
import { JsonView } from '../components/text/json-view.tsx';
import { iconOf, StatusBadge } from '../components/text/status.tsx';
import { Time } from '../components/text/text.tsx';
import type { RunEvent } from '../data/run-events.ts';
import { FailedTryDetails } from './failed-try.tsx';
import { ErrorDetails } from './task-error.tsx';
import { TimelineRow, WideRow } from './timeline.tsx';

const ICONS: Readonly<Record<Exclude<RunEvent['kind'], 'wait'>, IconName>> = {
  attempt: 'server',
  step: 'box',
  sleep: 'sleeping',
  signal: 'signal',
};

/** A wait, attempt, step, sleep or signal. It expands to show a result, a payload or an error. */
export function EventRow({ event, depth }: { readonly event: RunEvent; readonly depth: number }) {
  const { kind, name, status, word, note, until, origin, value, error, failedTries } = event;
  const isEntry = kind !== 'wait' && kind !== 'attempt';
  const label = (
    <>
      {isEntry && kind}
      {origin}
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
      isWait={kind !== 'attempt' && kind !== 'step'}
    >
      {(value !== undefined || error !== undefined || failedTries !== undefined) && (
        <WideRow depth={depth + 1}>
          {error && <ErrorDetails error={error} />}
          {value !== undefined && (
            <JsonView name={`${kind === 'signal' ? 'payload' : 'result'} of ${name}`} value={value} />
          )}
          {failedTries?.map((tried) => (
            <FailedTryDetails key={tried.finishedAt} tried={tried} />
          ))}
        </WideRow>
      )}
    </TimelineRow>
  );
}
