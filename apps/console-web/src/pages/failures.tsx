import type { Failures, HandlerSummary } from '@reeve/console/answers';
import { RetryOfferButton } from '../components/buttons/retry-offer-button.tsx';
import { Chart } from '../components/charts/chart.tsx';
import { Checkbox } from '../components/controls.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { Completeness } from '../components/panels/completeness.tsx';
import { PausedHandlers, PauseHandlerButton } from '../components/panels/paused-handlers.tsx';
import { countText, durationText, holdText, numberText } from '../components/text/format.ts';
import { Count, Empty, Span, TerminalText } from '../components/text/text.tsx';
import { address, type Filter, navigate, tasksHref, toQuery } from '../data/address.ts';
import { findLimit, may, mayOpen } from '../data/session.ts';
import { useStore } from '../data/store.ts';
import { useClusterQuery, useQuery } from '../data/use-query.ts';
import { useRetryOffer } from '../data/use-retry-offer.ts';

const PERIODS = [
  ['1h', 'Last hour'],
  ['24h', 'Last 24 hours'],
  ['7d', 'Last 7 days'],
] as const;

/** Failure states in which no automatic retry is pending. */
const FINAL_FAILURES = ['failed', 'lost', 'expired'] as const;

type Cause = Failures['causes'][number];

/** Recent failures, grouped by cause. */
export function FailuresPage() {
  const { query } = useStore(address);
  const since = query.get('since') ?? '24h';
  const includeRetrying = query.get('again') !== 'no';
  const states = includeRetrying ? '' : FINAL_FAILURES.map((state) => `&state=${state}`).join('');
  const path = `/failures?archived=true&finishedSince=${encodeURIComponent(since)}${states}`;
  const read = useQuery<Failures>(path);
  const data = read.is === 'ready' ? read.data : undefined;
  const countRetryable = useRetryable(path, data);
  const known = useClusterQuery<{ readonly handlers: readonly HandlerSummary[] }>('/handlers');
  const handlers = known.is === 'ready' ? known.data.handlers : [];
  const shown = new Set(data?.causes.map(({ handler }) => handler));
  const tasks = data?.causes.reduce((sum, cause) => sum + cause.tasks + cause.again, 0) ?? 0;
  return (
    <>
      <h1>{data === undefined ? 'Failures' : formatTitle(tasks, data.causes.length)}</h1>
      <div class="periods">
        <nav class="periods" aria-label="Time range">
          {PERIODS.map(([value, text]) => (
            <a
              key={value}
              href={failuresHref(value, { includeRetrying })}
              aria-current={value === since ? 'true' : undefined}
            >
              {text}
            </a>
          ))}
        </nav>
        <Checkbox
          checked={includeRetrying}
          onToggle={(isOn) => navigate(failuresHref(since, { includeRetrying: isOn }), 'replace')}
        >
          Include tasks that are being retried
        </Checkbox>
      </div>
      {read.is === 'ready' ? <Completeness of={read.data} /> : <Pending of={read} />}
      {data?.archived?.complete === false && !data.incomplete && (
        <p class="notice note">
          Older archived failures are not counted.{' '}
          <a href={tasksHref({ state: FINAL_FAILURES, finishedSince: since })}>List all failed tasks</a>
        </p>
      )}
      {data?.causes.length === 0 && (
        <Empty title="No failures in this time range">Failed tasks appear here, grouped by cause.</Empty>
      )}
      <ul class="causes">
        {data?.causes.map((cause) => (
          <CauseLine
            key={toKey(cause)}
            cause={cause}
            retryable={countRetryable(cause)}
            range={since}
            since={data.since}
            until={data.at}
            paused={handlers.find(({ handler }) => handler === cause.handler)?.paused}
          />
        ))}
      </ul>
      <PausedHandlers handlers={handlers.filter(({ handler }) => !shown.has(handler))} />
    </>
  );
}

function toKey({ error, handler, command }: Cause): string {
  return `${error.cause} ${handler} ${command}`;
}

/** Counts the tasks of a cause that the user may retry. A cause can span queues. */
function useRetryable(path: string, all: Failures | undefined): (cause: Cause) => number {
  const limit = findLimit('operate');
  const read = useQuery<Failures>(limit && `${path}&${toQuery({ queue: limit })}`);
  const own = read.is === 'ready' ? read.data : undefined;
  return (cause) => {
    const { tasks = 0, archived = 0 } = (limit ? own : all)?.causes.find((one) => toKey(one) === toKey(cause)) ?? {};
    return may('operate', 'any') ? tasks - archived : 0;
  };
}

function failuresHref(since: string, { includeRetrying }: { readonly includeRetrying: boolean }): string {
  return `/failures?since=${encodeURIComponent(since)}${includeRetrying ? '' : '&again=no'}`;
}

function formatTitle(tasks: number, causes: number): string {
  if (causes === 0) return 'No failures';
  return `${countText(tasks, 'failed task')}, ${countText(causes, 'cause')}`;
}

interface CauseProps {
  readonly cause: Cause;
  readonly retryable: number;
  /** The time range as the URL has it, such as `24h`. */
  readonly range: string;
  /** The displayed time range, in milliseconds since the epoch. */
  readonly since: number;
  readonly until: number;
  /** Set while the handler is paused. */
  readonly paused: HandlerSummary['paused'];
}

function CauseLine({ cause, retryable, range, since, until, paused }: CauseProps) {
  const { error, handler, command, tasks, again, archived = 0, latest, timeline } = cause;
  const stepMs = (until - since) / timeline.length;
  const work = handler === undefined ? `$ ${command}` : handler;
  const group: Filter = {
    ...(handler !== undefined && { handler }),
    ...(command !== undefined && { command }),
    cause: error.cause,
  };
  const failed = { state: FINAL_FAILURES, ...group, finishedSince: range };
  const retrying = { state: ['waiting', 'running'], ...group };
  const offer = useRetryOffer(failed, retryable);
  return (
    <li>
      <p class="amount">
        <strong>
          <Count of={tasks + again} />
        </strong>
        {again > 0 && (
          <span>{tasks === 0 ? 'retrying' : <a href={tasksHref(retrying)}>{numberText(again)} retrying</a>}</span>
        )}
        {offer.replaced > 0 && <span>{offer.replaced} already retried</span>}
        {archived > 0 && <span>{numberText(archived)} archived</span>}
      </p>
      <div class="summary">
        <p>
          <a class="row-link" href={tasksHref(tasks > 0 ? failed : retrying)}>
            {work}
          </a>{' '}
          <span class="message">
            <TerminalText text={error.message} />
          </span>
        </p>
        <CauseFacts cause={cause} />
        {paused && <p class="detail">{holdText('Paused', paused)}</p>}
      </div>
      <Chart
        values={timeline}
        name="Failed"
        from={since}
        stepMs={stepMs}
        text={`${countText(tasks, 'failure')}, peaking at ${numberText(Math.max(...timeline))} in ${durationText(stepMs)}`}
      />
      <div class="row-actions">
        <a class="button" href={`/tasks/${latest}`} aria-label={`View latest failure: ${work}, ${error.message}`}>
          View latest
        </a>
        <RetryOfferButton filter={failed} offer={offer} subject={`${work}, ${error.message}`} />
        {handler !== undefined && <PauseHandlerButton handler={{ handler, ...(paused && { paused }) }} />}
      </div>
    </li>
  );
}

function CauseFacts({ cause: { error, handler, firstAt, lastAt, common } }: { readonly cause: Cause }) {
  const shared = [
    common.host && `host ${common.host}`,
    common.release && `release ${common.release}`,
    common.queue && `queue ${common.queue}`,
  ].filter(Boolean);
  return (
    <p class="detail">
      {error.code}
      {handler !== undefined && mayOpen('/handlers') && (
        <>
          {' · '}
          <a href={`/handlers/${encodeURIComponent(handler)}`} aria-label={`View handler ${handler}`}>
            View handler
          </a>
        </>
      )}
      {firstAt !== undefined && lastAt !== undefined && (
        <>
          {' · '}
          <Span from={firstAt} to={lastAt} />
        </>
      )}
      {shared.length > 0 && (
        <strong class="common"> · all on {shared.join(' and ')}, unlike most successful tasks</strong>
      )}
      {common.tag && <strong class="common"> · all tagged {common.tag}, unlike most successful tasks</strong>}
    </p>
  );
}
