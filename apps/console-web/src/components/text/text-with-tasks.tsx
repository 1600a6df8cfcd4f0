import { TASK_ID_PATTERN } from '../layout/search.tsx';
import { Time } from './text.tsx';

/** Renders text with task ids turned into links. */
export function TextWithTasks({ text }: { readonly text: string }) {
  const parts = text.split(new RegExp(`(${TASK_ID_PATTERN.source})`, 'i'));
  return (
    <bdi>
      {parts.map((part, at) =>
        at % 2 === 0 ? (
          part
        ) : (
          <a key={at} href={`/tasks/${part.toLowerCase()}`}>
            {part}
          </a>
        ),
      )}
    </bdi>
  );
}

const TIMESTAMP = /(\d{4}-\d\d-\d\dT\d\d:\d\d(?::[\d.]+)?Z)/;

/** Renders one of Reeve's own messages, whose times are in UTC, with the times as the rest of the page shows them. */
export function Explanation({ text }: { readonly text: string }) {
  return (
    <>
      {text
        .split(TIMESTAMP)
        .map((part, at) =>
          at % 2 === 0 ? <TextWithTasks key={at} text={part} /> : <Time key={at} at={Date.parse(part)} />,
        )}
    </>
  );
}
