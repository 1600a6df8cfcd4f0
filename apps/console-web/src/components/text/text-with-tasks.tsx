import { TASK_ID_PATTERN } from '../layout/search.tsx';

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
