import { codeOf, messageOf } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { BACKLOGS, configPath, type Layout, PAUSABLE_BYTES_MAX, type QueuePause, toPauseKey } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';
import { requireIntendedTarget } from '../submit/request-names.ts';

/** The queue to change, and the author of the change. */
export interface QueueChange extends RequestOptions {
  readonly queue: string;
  readonly by: string;
}

/** A queue or a handler. */
export type Pausable = { readonly queue: string } | { readonly handler: string };

/** The queue or handler to pause or resume, and the author of the change. */
export interface PauseChange extends RequestOptions {
  readonly of: Pausable;
  readonly by: string;
}

/**
 * Stops masters from assigning the tasks of a queue or handler. Running tasks continue. Pausing again updates the
 * reason.
 */
export async function pauseTasks(
  client: Coordination,
  layout: Layout,
  { of, by, reason, ...request }: PauseChange & { readonly reason?: string | undefined },
): Promise<QueuePause> {
  const pause = { since: Date.now(), by, ...(reason !== undefined && { reason }) };
  const publish = await createPublisher(client, layout, by);
  const comment = reason === undefined ? {} : { comment: reason };
  await publish({ set: { [pauseKey(of)]: pause } }, { ...comment, ...request });
  return pause;
}

/** Resumes a queue or handler, and reports whether it was paused. */
export async function resumeTasks(
  client: Coordination,
  layout: Layout,
  { of, ...change }: PauseChange,
): Promise<'resumed' | 'was not paused'> {
  return (await removeSetting(client, layout, { key: pauseKey(of), ...change })) ? 'resumed' : 'was not paused';
}

/** Sets a per-key concurrency limit. `setting` is the config key of the limit. */
export async function limitKeys(
  client: Coordination,
  layout: Layout,
  { name, setting, limit, ...change }: Omit<QueueChange, 'queue'> & KeysLimit,
): Promise<void> {
  if (limit !== 'none') requireIntendedTarget({ kind: 'key', name });
  await setSetting(client, layout, { key: setting, value: limit, ...change });
}

interface KeysLimit {
  /** The key or the key family. */
  readonly name: string;
  readonly setting: string;
  readonly limit: number | 'none';
}

/** The settings to change. `none` removes one. */
type QueueUpdate = { readonly [Name in 'limit' | 'lateMs' | 'maxBacklog']?: number | 'none' | undefined };

/** Changes the settings of a queue. Each has its own subtree. */
export async function updateQueue(
  client: Coordination,
  layout: Layout,
  { queue, limit, lateMs, maxBacklog, ...change }: QueueChange & QueueUpdate,
): Promise<void> {
  if (limit !== undefined) await setSetting(client, layout, { key: `queues/${queue}/limit`, value: limit, ...change });
  if (lateMs !== undefined) await setSetting(client, layout, { key: `late/${queue}`, value: lateMs, ...change });
  if (maxBacklog !== undefined)
    await setSetting(client, layout, { key: `${BACKLOGS}/${queue}`, value: maxBacklog, ...change });
}

interface KeyChange extends Omit<QueueChange, 'queue'> {
  readonly key: string;
}

/** Sets a config key; `none` removes it. */
export async function setSetting(
  client: Coordination,
  layout: Layout,
  { value, ...change }: KeyChange & { readonly value: number | 'none' },
): Promise<void> {
  if (value === 'none') return void (await removeSetting(client, layout, change));
  const { key, by, ...request } = change;
  await (await createPublisher(client, layout, by))({ set: { [key]: value } }, request);
}

/** Removes a config key, and returns whether it existed. */
export async function removeSetting(
  client: Coordination,
  layout: Layout,
  { key, by, ...request }: KeyChange,
): Promise<boolean> {
  const publish = await createPublisher(client, layout, by);
  try {
    await publish({ remove: [key] }, request);
    return true;
  } catch (error) {
    if (codeOf(error) === 'key_unknown') return false;
    throw error;
  }
}

/** Returns a function that publishes changes of Reeve's own configuration. */
export async function createPublisher(client: Coordination, layout: Layout, author: string) {
  const { ConfigPublisher } = await import('@reeve/configuration');
  const publisher = new ConfigPublisher(client, { path: configPath(layout.root), author });
  return async (...change: Parameters<typeof publisher.publish>) => {
    try {
      await publisher.publish(...change);
    } catch (error) {
      if (codeOf(error) !== 'key_invalid') throw error;
      // Some queue names, such as "..", are not valid config keys.
      throw new ReeveError({ code: 'invalid_argument' }, messageOf(error), { cause: error });
    }
  };
}

/** @throws ReeveError `invalid_argument` */
function pauseKey(of: Pausable): string {
  if ('queue' in of) return `pauses/${of.queue}`;
  if (Buffer.byteLength(of.handler) <= PAUSABLE_BYTES_MAX) return toPauseKey(of.handler);
  const message = `Cannot pause a handler whose name is longer than ${PAUSABLE_BYTES_MAX} bytes.`;
  throw new ReeveError({ code: 'invalid_argument' }, message);
}
