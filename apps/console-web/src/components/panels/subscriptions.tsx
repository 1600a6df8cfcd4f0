import type { EventSubscription } from '@reeve/console/answers';
import { emitEvent, unsubscribe } from '../../data/changes.ts';
import { parseJson } from '../../data/parse-json.ts';
import { useQuery } from '../../data/use-query.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { DialogButton } from '../buttons/guarded-button.tsx';
import { CodeField } from '../controls.tsx';
import { Section } from '../layout/section.tsx';
import { type Column, Rows } from '../tables/rows.tsx';
import { countText } from '../text/format.ts';
import { HandlerLink } from '../text/name-links.tsx';
import { StatusBadge } from '../text/status.tsx';
import { Time } from '../text/text.tsx';

/** Lists the subscriptions of handlers to events, if there are any. */
export function Subscriptions() {
  const read = useQuery<{ readonly subscriptions: readonly EventSubscription[] }>('/subscriptions');
  if (read.is !== 'ready' || read.data.subscriptions.length === 0) return null;
  const columns: readonly Column<EventSubscription>[] = [
    { head: 'Event', is: 'name', cell: ({ event }) => event },
    { head: 'Handler', cell: ({ handler }) => <HandlerLink name={handler} /> },
    { head: 'Queue', cell: ({ queue }) => queue },
    {
      head: 'Workers',
      cell: ({ workers, offeredAt }) =>
        workers > 0 ? (
          <StatusBadge is="succeeded" word={countText(workers, 'worker')} />
        ) : (
          <>
            <StatusBadge is="warning" word="No workers" /> last seen <Time at={offeredAt} />
          </>
        ),
    },
    {
      head: 'Actions',
      is: 'actions',
      cell: (subscription) => (
        <>
          <DialogButton needs="submit" dialog={<EmitDialog {...subscription} />}>
            Emit…
          </DialogButton>
          {subscription.workers === 0 && (
            <DialogButton dialog={<RemoveDialog {...subscription} />}>Remove…</DialogButton>
          )}
        </>
      ),
    },
  ];
  return (
    <Section title="Subscriptions">
      <Rows columns={columns} rows={read.data.subscriptions} keyOf={({ event, handler }) => `${event} ${handler}`} />
    </Section>
  );
}

function EmitDialog({ event }: EventSubscription) {
  return (
    <ActionDialog
      title={`Emit ${event}`}
      verb="Emit"
      change={({ text }) => emitEvent(event, parseJson('The payload', text('payload')))}
    >
      <p>Every subscriber of this event gets a task.</p>
      <CodeField label="Payload (JSON, optional)" name="payload" rows={5} />
    </ActionDialog>
  );
}

function RemoveDialog({ event, handler }: EventSubscription) {
  return (
    <ActionDialog
      title={`Unsubscribe ${handler} from ${event}`}
      verb="Remove"
      change={() => unsubscribe(event, handler)}
    >
      <p>Later emits create no task for this handler. Its existing tasks stay.</p>
    </ActionDialog>
  );
}
