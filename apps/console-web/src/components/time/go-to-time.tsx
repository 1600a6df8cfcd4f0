import { useState } from 'preact/hooks';
import { type Filter, navigate, tasksHref } from '../../data/address.ts';
import { RequestError } from '../../data/api.ts';
import { useStore } from '../../data/store.ts';
import { Failure } from '../actions/action-form.tsx';
import { Dialog } from '../dialogs/dialog.tsx';
import { zone } from '../text/format.ts';
import { parseTypedTime, toUrlTime } from './typed-time.ts';

/** Jumps to the tasks submitted up to a given time. */
export function GoToTime({ filter }: { readonly filter: Filter }) {
  const [isOpen, setOpen] = useState(false);
  const [error, setError] = useState<RequestError>();
  const where = useStore(zone);
  const close = () => {
    setOpen(false);
    setError(undefined);
  };
  const goThere = async (form: FormData) => {
    // Use the end of the typed interval, so that 02:47 includes that whole minute.
    const { to } = parseTypedTime(String(form.get('time')));
    close();
    navigate(`${tasksHref(filter)}&before=${toUrlTime(to)}`);
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    goThere(new FormData(event.currentTarget as HTMLFormElement)).catch(setError);
  };
  return (
    <>
      <button type="button" class="secondary" onClick={() => setOpen(true)} data-key="t">
        Go to time…
      </button>
      {isOpen && (
        <Dialog title="Go to time" onClose={close}>
          <form onSubmit={submit}>
            <label class="field">
              Submission time{where === 'utc' && ' (UTC)'}
              <input name="time" required autocomplete="off" placeholder="02:47" aria-describedby="time-forms" />
            </label>
            <p class="detail" id="time-forms">
              For example 02:47, yesterday 14:00, 2026-12-23 02:47 or 2h ago
            </p>
            <Failure of={error} />
            <div class="actions">
              <button type="button" class="secondary" onClick={close}>
                Cancel
              </button>
              <button type="submit" class="primary">
                Go
              </button>
            </div>
          </form>
        </Dialog>
      )}
    </>
  );
}
