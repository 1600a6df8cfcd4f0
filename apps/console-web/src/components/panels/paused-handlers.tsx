import type { HandlerSummary, TaskGroups } from '@reeve/console/answers';
import { toQuery } from '../../data/address.ts';
import { pauseHandler } from '../../data/changes.ts';
import { useQuery } from '../../data/use-query.ts';
import { HoldButton } from '../buttons/hold-button.tsx';
import { Section } from '../layout/section.tsx';
import { countText, holdText, numberText } from '../text/format.ts';
import { HandlerLink } from '../text/name-links.tsx';
import { StatusBadge } from '../text/status.tsx';

export function HandlerStatus({ handler: { paused, workers } }: { readonly handler: HandlerSummary }) {
  if (paused) return <StatusBadge is="paused" word="Paused" />;
  if (workers === 0) return <StatusBadge is="warning" word="No workers" />;
  return <StatusBadge is="succeeded" word={countText(workers, 'worker')} />;
}

/** Pauses or resumes a handler. */
export function PauseHandlerButton({ handler }: { readonly handler: Pick<HandlerSummary, 'handler' | 'paused'> }) {
  return (
    <HoldButton
      verb="Pause"
      what={`handler ${handler.handler}`}
      isHeld={handler.paused !== undefined}
      change={(hold) => pauseHandler(handler, hold)}
    >
      <p>No task for this handler starts, in any queue, until you resume it. Running tasks continue.</p>
      <UnfinishedTasks handler={handler.handler} />
    </HoldButton>
  );
}

function UnfinishedTasks({ handler }: { readonly handler: string }) {
  const read = useQuery<TaskGroups>(
    `/tasks/groups?${toQuery({ by: 'state', state: ['waiting', 'running'], handler })}`,
  );
  if (read.is !== 'ready' || read.data.groups.length === 0) return null;
  const count = (state: string) => numberText(read.data.groups.find((group) => group.state === state)?.tasks ?? 0);
  return (
    <p>
      Currently {count('waiting')} waiting and {count('running')} running.
    </p>
  );
}

/** Lists the paused handlers that have no failure on the page. */
export function PausedHandlers({ handlers }: { readonly handlers: readonly HandlerSummary[] }) {
  const held = handlers.filter(({ paused }) => paused !== undefined);
  if (held.length === 0) return null;
  return (
    <Section title="Paused handlers">
      <ul class="cards">
        {held.map((handler) => (
          <li key={handler.handler}>
            <header>
              <h3>
                <HandlerLink name={handler.handler} isRowLink />
              </h3>
              <span>{handler.paused && holdText('Paused', handler.paused)}</span>
              <div class="row-actions">
                <PauseHandlerButton handler={handler} />
              </div>
            </header>
          </li>
        ))}
      </ul>
    </Section>
  );
}
