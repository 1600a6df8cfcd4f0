import type { Emitted, EventSubscription } from '@reeve/console/answers';
import { useState } from 'preact/hooks';
import { post, remove } from '../../data/api.ts';
import { parsePayload } from '../../data/parse-payload.ts';
import { lastChange } from '../../data/queue-changes.ts';
import { reloadReads, useQuery } from '../../data/use-query.ts';
import { GuardedButton } from '../buttons/guarded-button.tsx';
import { FormDialog } from '../dialogs/form-dialog.tsx';
import { shellWord } from '../dialogs/shell-word.ts';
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
      cell: (subscription) => (
        <div class="row-actions">
          <GuardedButton needs="submit" look="quiet" onClick={() => setOpen({ Dialog: EmitDialog, subscription })}>
            Emit…
          </GuardedButton>
          {subscription.workers === 0 && (
            <GuardedButton look="quiet" onClick={() => setOpen({ Dialog: RemoveDialog, subscription })}>
              Remove…
            </GuardedButton>
          )}
        </div>
      ),
    },
  ];
  const close = () => {
    setOpen(undefined);
    reloadReads();
  };
  return (
    <Section title="Subscriptions">
      <Rows columns={columns} rows={read.data.subscriptions} keyOf={({ event, handler }) => `${event} ${handler}`} />
      {open && <open.Dialog subscription={open.subscription} onClose={close} />}
    </Section>
  );
}

function EmitDialog({ subscription: { event }, onClose }: DialogProps) {
  // A second click, or a retry after a lost response, emits nothing.
  const [id] = useState(() => crypto.getRandomValues(new Uint32Array(4)).join('-'));
  const emit = async (form: FormData) => {
    const text = String(form.get('payload')).trim();
    const { tasks } = await post<Emitted>('/emits', { event, id, payload: text === '' ? null : parsePayload(text) });
    lastChange.set({ text: `Event ${event} emitted to ${countText(tasks.length, 'subscriber')}.` });
    onClose();
  };
  return (
    <FormDialog
      title={`Emit ${event}`}
      verb="Emit"
      command={`reeve events emit ${event}`}
      onSubmit={emit}
      onClose={onClose}
    >
      <p>Every subscriber of this event gets a task.</p>
      <label class="field">
        Payload (JSON, optional)
        <textarea name="payload" rows={5} spellcheck={false} />
      </label>
    </FormDialog>
  );
}

function RemoveDialog({ subscription: { event, handler }, onClose }: DialogProps) {
  const unsubscribe = async () => {
    await remove(`/subscriptions/${encodeURIComponent(event)}/${encodeURIComponent(handler)}`);
    onClose();
  };
  return (
    <FormDialog
      title={`Unsubscribe ${handler} from ${event}`}
      verb="Remove"
      command={`reeve events unsubscribe ${event} ${shellWord(handler)}`}
      onSubmit={unsubscribe}
      onClose={onClose}
    >
      <p>Later emits create no task for this handler. Its existing tasks stay.</p>
    </FormDialog>
  );
}
