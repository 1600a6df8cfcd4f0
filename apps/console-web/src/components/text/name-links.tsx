import type { ComponentChildren } from 'preact';
import { mayOpen } from '../../data/session.ts';
import { numberText } from './format.ts';

const NAMES_SHOWN = 12;

interface Props {
  readonly name: string;
  /** Makes the link the target of the row shortcuts. */
  readonly isRowLink?: boolean;
}

function createLink(prefix: string) {
  return function NameLink({ name, isRowLink }: Props) {
    const href = `${prefix}/${encodeURIComponent(name)}`;
    if (!mayOpen(href)) return <>{name}</>;
    return (
      <a class={isRowLink ? 'row-link' : undefined} href={href}>
        {name}
      </a>
    );
  };
}

export const QueueLink = createLink('/queues');
export const HandlerLink = createLink('/handlers');
export const WorkerLink = createLink('/workers');
export const ScheduleLink = createLink('/schedules');
export const PersonLink = createLink('/access');
export const FleetLink = createLink('/fleets');

interface ListProps {
  readonly names: readonly string[];
  readonly link: (props: Props) => ComponentChildren;
  /** Maximum number of names to show. The rest are counted. */
  readonly most?: number;
}

/** A list of links on one line. */
export function NameLinks({ names, link: Link, most = NAMES_SHOWN }: ListProps) {
  if (names.length === 0) return <>–</>;
  return (
    <ul class="names">
      {names.slice(0, most).map((name) => (
        <li key={name}>
          <Link name={name} />
        </li>
      ))}
      {names.length > most && <li class="detail">and {numberText(names.length - most)} more</li>}
    </ul>
  );
}
