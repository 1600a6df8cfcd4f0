import type { EventSubscription } from '@reeve/console/answers';
import { useState } from 'preact/hooks';
import { emitEvent, unsubscribe } from '../../data/changes.ts';
import { parseJson } from '../../data/parse-json.ts';
import { useQuery } from '../../data/use-query.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { GuardedButton } from '../buttons/guarded-button.tsx';
import { Section } from '../layout/section.tsx';
import { type Column, Rows } from '../tables/rows.tsx';
import { countText } from '../text/format.ts';
import { HandlerLink } from '../text/name-links.tsx';
import { StatusBadge } from '../text/status.tsx';
import { Time } from '../text/text.tsx';

interface DialogProps {
  readonly subscription: EventSubscription;
  readonly onClose: () => void;
}

/** Lists the subscriptions of handlers to events, if there are any. */
export function Subscriptions() {
  const read = useQuery<{ readonly subscriptions: readonly EventSubscription[] }>('/subscriptions');
  const [open, setOpen] = useState<{ readonly Dialog: typeof EmitDialog; readonly subscription: EventSubscription }>();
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
          <GuardedButton needs="submit" onClick={() => setOpen({ Dialog: EmitDialog, subscription })}>
            Emit…
          </GuardedButton>
          {subscription.workers === 0 && (
            <GuardedButton onClick={() => setOpen({ Dialog: RemoveDialog, subscription })}>Remove…</GuardedButton>
          )}
        </>
      ),
    },
  ];
  return (
    <Section title="Subscriptions">
      <Rows columns={columns} rows={read.data.subscriptions} keyOf={({ event, handler }) => `${event} ${handler}`} />
      {open && <open.Dialog subscription={open.subscription} onClose={() => setOpen(undefined)} />}
    </Section>
  );
}

function EmitDialog({ subscription: { event }, onClose }: DialogProps) {
  return (
    <ActionDialog
      title={`Emit ${event}`}
      verb="Emit"
      change={({ text }) => emitEvent(event, parseJson('The payload', text('payload')))}
      onClose={onClose}
    >
      <p>Every subscriber of this event gets a task.</p>
      <label class="field">
        Payload (JSON, optional)
        <textarea name="payload" rows={5} spellcheck={false} />
      </label>
    </ActionDialog>
  );
}

function RemoveDialog({ subscription: { event, handler }, onClose }: DialogProps) {
  return (
    <ActionDialog
      title={`Unsubscribe ${handler} from ${event}`}
      verb="Remove"
      change={() => unsubscribe(event, handler)}
      onClose={onClose}
    >
      <p>Later emits create no task for this handler. Its existing tasks stay.</p>
    </ActionDialog>
  );
}
