import { durationText } from '../components/text/format.ts';
import type { IconName } from '../components/text/icon.tsx';
import { JsonView } from '../components/text/json-view.tsx';
import { LargeValue } from '../components/text/large-value.tsx';
import { iconOf, StatusBadge, StatusIcon } from '../components/text/status.tsx';
import { TerminalText, TextBlock, Time } from '../components/text/text.tsx';
import type { Try } from './model/run-events.ts';
import { listTryPeriods, type RunEvent } from './model/run-events.ts';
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

const SUMMARY_CHARACTERS_MAX = 120;

/** The tries of a step with their times, errors and output. The last one starts expanded. */
function StepTries({ tries }: { readonly tries: readonly Try[] }) {
  return (
    <ol class="tries">
      {tries.map((tried, at) => (
        <li key={`${tried.number} ${tried.from}`}>
          <TryDetails tried={tried} isLast={at === tries.length - 1} />
        </li>
      ))}
    </ol>
  );
}

function TryDetails({ tried, isLast }: { readonly tried: Try; readonly isLast: boolean }) {
  const { number, from, to, waitedMs, log, failure } = tried;
  const summary = (
    <>
      <StatusIcon is={failure ? 'failed' : 'succeeded'} /> Try {number} started <Time at={from} />
      {waitedMs !== undefined && ` after waiting ${durationText(waitedMs)} for its limits`},{' '}
      {failure ? 'failed' : 'succeeded'} in {durationText(to - from)}
      {failure && <TerminalText text={`: ${failure.error.message.slice(0, SUMMARY_CHARACTERS_MAX)}`} />}
    </>
  );
  if (failure === undefined && log === undefined) return <p class="detail">{summary}</p>;
  const { error, stack, fields } = failure ?? {};
  return (
    <details class="error-output" open={isLast}>
      <summary>{summary}</summary>
      <div class="try-details">
        {error && (
          <ErrorDetails
            error={{ ...error, code: error.code ?? error.name ?? 'step_failed', ...(stack && { stack }) }}
          />
        )}
        {fields && (
          <figure>
            <figcaption>Error fields</figcaption>
            <JsonView name={`error fields of try ${number}`} value={fields} />
          </figure>
        )}
        {log !== undefined && (
          <figure class="try-log">
            <figcaption>{log.startsWith('…') ? 'End of its log' : 'Log'}</figcaption>
            <TextBlock text={log} />
          </figure>
        )}
      </div>
    </details>
  );
}
