import type { ComponentChildren } from 'preact';
import type { RequestError } from '../../data/api.ts';
import { Store, useStore } from '../../data/store.ts';
import { type Read, readErrors, reloadReads, type Unready, useListed } from '../../data/use-query.ts';
import { Button } from '../controls.tsx';
import { Loading } from '../text/text.tsx';

/** The errors that are shown in place of their data. */
const placedErrors = new Store<readonly RequestError[]>([]);

/** Stands in for data that is loading or has failed to load. */
export function Pending({ of: read }: { readonly of: Unready }) {
  useListed(placedErrors, read.is === 'failed' ? read.error : undefined);
  return read.is === 'failed' ? <ReadError text={read.error.message} /> : <Loading />;
}

/** Renders a figure, or a dash while it is unknown. */
export function renderKnown<T>(read: Read<T>, render: (data: T) => ComponentChildren): ComponentChildren {
  return read.is === 'ready' ? render(read.data) : '–';
}

/** Shows every error of a read that the page does not show itself. */
export function ReadErrors() {
  const placed = useStore(placedErrors).map(({ message }) => message);
  const messages = new Set(useStore(readErrors).map(({ message }) => message));
  return (
    <>
      {[...messages].map(
        (text) => !placed.includes(text) && <ReadError key={text} text={`Part of this page is missing. ${text}`} />,
      )}
    </>
  );
}

function ReadError({ text }: { readonly text: string }) {
  return (
    <div class="read-error" role="alert">
      <p class="error-text">{text}</p>
      <Button onClick={reloadReads}>Try again</Button>
    </div>
  );
}
