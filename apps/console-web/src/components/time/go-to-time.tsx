import { useState } from 'preact/hooks';
import { type Filter, navigate, tasksHref } from '../../data/address.ts';
import type { RequestError } from '../../data/api.ts';
import { useStore } from '../../data/store.ts';
import { Failure } from '../actions/action-form.tsx';
import { Button, Field, toSubmitHandler } from '../controls.tsx';
import { Dialog, useClose } from '../dialogs/dialog.tsx';
import { zone } from '../text/format.ts';
import { parseTypedTime, toUrlTime } from './typed-time.ts';

/** Jumps to the tasks submitted up to a given time. */
export function GoToTimeDialog({ filter }: { readonly filter: Filter }) {
  const [error, setError] = useState<RequestError>();
  const close = useClose();
  const submit = toSubmitHandler(({ text }) => {
    try {
      // Use the end of the typed interval, so that 02:47 includes that whole minute.
      navigate(`${tasksHref(filter)}&before=${toUrlTime(parseTypedTime(text('time')).to)}`);
    } catch (thrown) {
      setError(thrown as RequestError);
    }
  });
  const label = `Submission time${useStore(zone) === 'utc' ? ' (UTC)' : ''}`;
  return (
    <Dialog title="Go to time">
      <form onSubmit={submit}>
        <Field label={label} name="time" required placeholder="02:47" aria-describedby="time-forms" />
        <p class="detail" id="time-forms">
          For example 02:47, yesterday 14:00, 2026-12-23 02:47 or 2h ago
        </p>
        <Failure of={error} />
        <div class="actions">
          <Button onClick={close}>Cancel</Button>
          <button type="submit" class="primary">
            Go
          </button>
        </div>
      </form>
    </Dialog>
  );
}
