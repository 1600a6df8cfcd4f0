import type { HandlerSummary, TaskGroups } from '@reeve/console/answers';
import { pauseHandler } from '../../data/changes.ts';
import { useQuery } from '../../data/use-query.ts';
import { HoldButton, HoldDialog } from '../buttons/hold-button.tsx';
import { renderKnown } from '../layout/pending.tsx';
import { countText, holdText, numberText } from '../text/format.ts';
import { HandlerLink } from '../text/name-links.tsx';
import { StatusBadge } from '../text/status.tsx';

interface Props {
  readonly handler: Pick<HandlerSummary, 'handler' | 'paused'>;
  /** Opens the confirmation dialog. */
  readonly onConfirm: () => void;
}

export function HandlerStatus({ handler: { paused, workers } }: { readonly handler: HandlerSummary }) {
  if (paused) return <StatusBadge is="paused" word="Paused" />;
  if (workers === 0) return <StatusBadge is="warning" word="No workers" />;
  return <StatusBadge is="succeeded" word={countText(workers, 'worker')} />;
}

/** Pauses or resumes a handler. */
export function PauseHandlerButton({ handler, onConfirm }: Props) {
  return (
    <HoldButton
      verb="Pause"
      what={`handler ${handler.handler}`}
      isHeld={handler.paused !== undefined}
      letter="p"
      onConfirm={onConfirm}
      resume={() => pauseHandler(handler, false)}
    />
  );
}

export function PauseHandlerDialog({ handler, onClose }: { readonly handler: string; readonly onClose: () => void }) {
  const filter = `handler=${encodeURIComponent(handler)}`;
  const read = useQuery<TaskGroups>(`/tasks/groups?by=state&state=waiting&state=running&${filter}`);
  const countOf = (state: string) =>
    renderKnown(read, ({ groups }) => numberText(groups.find((group) => group.state === state)?.tasks ?? 0));
  return (
    <HoldDialog
      verb="Pause"
      what={`handler ${handler}`}
      hold={(why) => pauseHandler({ handler }, why)}
      onClose={onClose}
    >
      <p>No task for this handler starts, in any queue, until you resume it. Running tasks continue.</p>
      {read.is === 'ready' && read.data.groups.length > 0 && (
        <p>
          Currently {countOf('waiting')} waiting and {countOf('running')} running.
        </p>
      )}
    </HoldDialog>
  );
}

/** Lists the paused handlers that have no failure on the page. */
export function PausedHandlers({ handlers }: { readonly handlers: readonly HandlerSummary[] }) {
  const held = handlers.filter(({ paused }) => paused !== undefined);
  if (held.length === 0) return null;
  return (
    <section aria-labelledby="paused">
      <h2 id="paused">Paused handlers</h2>
      <ul class="cards">
        {held.map((handler) => (
          <li key={handler.handler}>
            <header>
              <h3>
                <HandlerLink name={handler.handler} isRowLink />
              </h3>
              <span>{handler.paused && holdText('Paused', handler.paused)}</span>
              <div class="row-actions">
                <PauseHandlerButton handler={handler} onConfirm={() => {}} />
              </div>
            </header>
          </li>
        ))}
      </ul>
    </section>
  );
}
