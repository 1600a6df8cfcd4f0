import { codeOf, messageOf } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { configPath, type Layout, PAUSABLE_BYTES_MAX, type QueuePause, toPauseKey } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';

/** Which queue is changed, and by whom. */
export interface QueueChange extends RequestOptions {
  readonly queue: string;
  readonly by: string;
}

/** Whose tasks are held back. */
export type Pausable = { readonly queue: string } | { readonly handler: string };

/** What is paused, or goes on, and who wants that. */
export interface PauseChange extends RequestOptions {
  readonly of: Pausable;
  readonly by: string;
}

/** Has masters assign nothing of a queue, or for a handler, any more; what runs goes on. Once more, it tells another reason. */
export async function pauseTasks(
  client: Coordination,
  layout: Layout,
  { of, by, reason, ...request }: PauseChange & { readonly reason?: string | undefined },
): Promise<QueuePause> {
  const pause = { since: Date.now(), by, ...(reason !== undefined && { reason }) };
  const publish = await publisherAt(client, layout, by);
  const comment = reason === undefined ? {} : { comment: reason };
  await publish({ set: { [pauseOf(of)]: pause } }, { ...comment, ...request });
  return pause;
}

/** Lets them go on; says whether they were paused. */
export async function resumeTasks(
  client: Coordination,
  layout: Layout,
  { of, ...change }: PauseChange,
): Promise<'resumed' | 'was not paused'> {
  return (await remove(client, layout, { key: pauseOf(of), ...change })) === 'gone' ? 'resumed' : 'was not paused';
}

/** Limits how many tasks of a queue are assigned at the same time; what runs goes on. `none` takes the limit away. */
export async function limitQueue(
  client: Coordination,
  layout: Layout,
  { queue, limit, ...change }: QueueChange & { readonly limit: number | 'none' },
): Promise<void> {
  await set(client, layout, { key: `queues/${queue}/limit`, value: limit, ...change });
}

/** Limits how many tasks are assigned at the same time that have the same key. @param setting of `settingOfLimit` */
export async function limitKeys(
  client: Coordination,
  layout: Layout,
  { setting, limit, ...change }: Omit<QueueChange, 'queue'> & KeysLimit,
): Promise<void> {
  await set(client, layout, { key: setting, value: limit, ...change });
}

interface KeysLimit {
  readonly setting: string;
  readonly limit: number | 'none';
}

/**
 * Says how long a task of a queue may wait that could start, before people are told. `none`: as long as in any other queue.
 * It stands beside the settings of queues, so that masters of earlier releases still understand those.
 */
export async function setQueueLateness(
  client: Coordination,
  layout: Layout,
  { queue, lateMs, ...change }: QueueChange & { readonly lateMs: number | 'none' },
): Promise<void> {
  await set(client, layout, { key: `late/${queue}`, value: lateMs, ...change });
}

interface KeyChange extends Omit<QueueChange, 'queue'> {
  readonly key: string;
}

async function set(
  client: Coordination,
  layout: Layout,
  { value, ...change }: KeyChange & { readonly value: number | 'none' },
): Promise<void> {
  if (value === 'none') return void (await remove(client, layout, change));
  const { key, by, ...request } = change;
  await (await publisherAt(client, layout, by))({ set: { [key]: value } }, request);
}

async function remove(
  client: Coordination,
  layout: Layout,
  { key, by, ...request }: KeyChange,
): Promise<'gone' | 'was not there'> {
  const publish = await publisherAt(client, layout, by);
  try {
    await publish({ remove: [key] }, request);
    return 'gone';
  } catch (error) {
    if (codeOf(error) === 'key_unknown') return 'was not there';
    throw error;
  }
}

async function publisherAt(client: Coordination, layout: Layout, author: string) {
  const { ConfigPublisher } = await import('@reeve/configuration');
  const publisher = new ConfigPublisher(client, { path: configPath(layout.root), author });
  return async (...change: Parameters<typeof publisher.publish>) => {
    try {
      await publisher.publish(...change);
    } catch (error) {
      if (codeOf(error) !== 'key_invalid') throw error;
      // A queue may have a name that no key has, such as "..".
      throw new ReeveError({ code: 'invalid_argument' }, messageOf(error), { cause: error });
    }
  };
}

/** @throws ReeveError `invalid_argument` */
function pauseOf(of: Pausable): string {
  if ('queue' in of) return `pauses/${of.queue}`;
  if (Buffer.byteLength(of.handler) <= PAUSABLE_BYTES_MAX) return toPauseKey(of.handler);
  const message = `only a handler whose name has at most ${PAUSABLE_BYTES_MAX} bytes can be paused`;
  throw new ReeveError({ code: 'invalid_argument' }, message);
}
