import { isQueueName, QUEUE_NAME_RULE } from '@reeve/tasks/queue-name';
import { excerpt } from '../../api/excerpt.ts';
import type { Right } from '../rights.ts';

const NAME = /^[A-Za-z0-9][\w.-]{0,63}$/;
const QUEUES_MAX = 100;
/** Rights that no route accepts alone, each with those that can use it. The first is the usual one. */
const NEEDS: readonly (readonly [Right, readonly Right[]])[] = [
  ['reveal', ['payloads']],
  ['commands', ['submit', 'operate', 'work', 'admin']],
];

interface WantedKey {
  readonly name: string;
  readonly may: readonly Right[];
  readonly queues?: readonly string[] | undefined;
}

/** Says why an API key is invalid, or could not use one of its rights. */
export function findKeyFault({ name, may, queues }: WantedKey): string | undefined {
  if (!NAME.test(name))
    return `Invalid name "${excerpt(name)}". Use 1 to 64 letters, digits, ".", "_" and "-", starting with a letter or digit, such as billing-app.`;
  if (may.length === 0) return 'An API key needs at least one right, such as "read".';
  for (const [right, others] of NEEDS)
    if (may.includes(right) && !others.some((other) => may.includes(other)))
      return `The "${right}" right does nothing by itself. Use it together with "${others[0]}".`;
  if (queues === undefined) return undefined;
  if (may.includes('admin')) return 'The "admin" right cannot be limited to queues. Remove the right or the queues.';
  if (queues.length === 0 || queues.length > QUEUES_MAX)
    return `Name 1 to ${QUEUES_MAX} queues, or leave them out to allow all.`;
  const invalid = queues.find((queue) => !isQueueName(queue));
  return invalid === undefined ? undefined : `Invalid queue name "${excerpt(invalid)}". Use ${QUEUE_NAME_RULE}.`;
}
