import { Section } from '../layout/section.tsx';
import { countText } from '../text/format.ts';
import { HandlerLink, QueueLink } from '../text/name-links.tsx';
import { Explanation } from '../text/text-with-tasks.tsx';

interface Reason {
  readonly message: string;
  readonly tasks: number;
  readonly handler?: string | undefined;
  readonly queue?: string | undefined;
}

/** What blocks ready tasks. Renders nothing if nothing does. */
export function WaitingReasons({ reasons }: { readonly reasons: readonly Reason[] }) {
  if (reasons.length === 0) return null;
  return (
    <Section title="Why tasks are waiting">
      <ul class="plain-list card message reasons">
        {reasons.map(({ message, tasks, handler, queue }) => (
          <li key={`${queue} ${handler} ${message}`}>
            <strong>
              {countText(tasks, 'task')}
              {handler !== undefined && (
                <>
                  {' '}
                  of <HandlerLink name={handler} />
                </>
              )}
              {queue !== undefined && (
                <>
                  {' '}
                  in <QueueLink name={queue} />
                </>
              )}
              :
            </strong>{' '}
            <Explanation text={message} />
          </li>
        ))}
      </ul>
    </Section>
  );
}
