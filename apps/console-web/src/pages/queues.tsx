import type { Overview } from '@reeve/console/answers';
import { useState } from 'preact/hooks';
import { countText, durationText, holdText, numberText, rateText } from '../components/format.ts';
import { LimitedKeys } from '../components/limited-keys.tsx';
import { LatencyThresholdButton, LimitButton, PauseButton } from '../components/queue-buttons.tsx';
import { Count, Empty, Loading, Since } from '../components/text.tsx';
import { tasksHref } from '../data/address.ts';
import { overview } from '../data/live.ts';
import { useStore } from '../data/store.ts';
import { describeBacklog } from './overview.tsx';

const SHOWN = 100;

/** Queues with their backlog, rates and settings. */
export function QueuesPage() {
  const now = useStore(overview);
  const [shown, setShown] = useState(SHOWN);
  if (now === undefined) return <Loading />;
  return (
    <>
      <h1>{countText(now.queues.length, 'queue')}</h1>
      {now.queues.length === 0 ? (
        <Empty title="No waiting or running tasks" />
      ) : (
        <ul class="cards">
          {now.queues.slice(0, shown).map((queue) => (
            <Queue key={queue.queue} queue={queue} />
          ))}
        </ul>
      )}
      {now.queues.length > shown && (
        <p>
          <button type="button" class="secondary" onClick={() => setShown(now.queues.length)}>
            Show {numberText(now.queues.length - shown)} more
          </button>
        </p>
      )}
      <Reasons reasons={now.reasons} />
      <LimitedKeys />
    </>
  );
}

function Queue({ queue }: { readonly queue: Overview['queues'][number] }) {
  const { queue: name, paused, ready, delayed, running, limit, lateMs, readySince } = queue;
  const facts = [
    ['Ready', <Count key="r" of={ready} />],
    ['Delayed', <Count key="l" of={delayed} />],
    ['Running', limit === undefined ? <Count key="n" of={running} /> : `${running} of ${limit}`],
    ['Oldest', readySince === undefined ? '–' : <Since key="s" at={readySince} />],
    ['Submitted', `${rateText(queue.submittedPerSecond)}/s`],
    ['Succeeded', `${rateText(queue.succeededPerSecond)}/s`],
    ['Failed', `${rateText(queue.failedPerSecond)}/s`],
    ['Backlog', describeBacklog(queue)],
    ...(lateMs === undefined ? [] : [['Latency threshold', durationText(lateMs)] as const]),
  ] as const;
  return (
    <li>
      <header>
        <h2>
          <a class="row-link" href={tasksHref({ queue: name, state: ['waiting', 'running'] })}>
            {name}
          </a>
        </h2>
        <div class="row-actions">
          <LimitButton queue={queue} />
          <LatencyThresholdButton queue={queue} />
          <PauseButton queue={queue} />
        </div>
      </header>
      {paused && <p class="message">{holdText('Paused', paused)}</p>}
      <dl class="facts">
        {facts.map(([fact, value]) => (
          <div key={fact}>
            <dt>{fact}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
    </li>
  );
}

function Reasons({ reasons }: Pick<Overview, 'reasons'>) {
  if (reasons.length === 0) return null;
  return (
    <section aria-labelledby="reasons">
      <h2 id="reasons">Why tasks are waiting</h2>
      <ul class="plain-list">
        {reasons.map(({ message, tasks }) => (
          <li key={message}>
            <strong>
              <Count of={tasks} />
            </strong>{' '}
            {message}
          </li>
        ))}
      </ul>
    </section>
  );
}
