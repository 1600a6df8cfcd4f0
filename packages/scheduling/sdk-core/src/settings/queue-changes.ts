import { codeOf, fallBackOn, messageOf } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import type { Changes, PublishOptions } from '@reeve/configuration';
import { BACKLOGS, configPath, type Layout, PAUSABLE_BYTES_MAX, type QueuePause, toPauseKey } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';
import { invalidArgument } from '../submit/argument-checks.ts';
import { requireIntendedTarget } from '../submit/request-names.ts';

export interface AuthoredChange extends RequestOptions {
  /** The author, for the configuration history. */
  readonly by: string;
}

export interface QueueChange extends AuthoredChange {
  readonly queue: string;
}

/** A queue or a handler. */
export type Pausable = { readonly queue: string } | { readonly handler: string };

interface PauseChange extends AuthoredChange {
  readonly of: Pausable;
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
  const comment = reason === undefined ? {} : { comment: reason };
  await publish(client, layout, { change: { set: { [pauseKey(of)]: pause } }, by, ...comment, ...request });
  return pause;
}

/** Resumes a queue or handler, and reports whether it was paused. */
export async function resumeTasks(
  client: Coordination,
  layout: Layout,
  { of, ...change }: PauseChange,
): Promise<'resumed' | 'was not paused'> {
  return (await removeSettings(client, layout, { keys: [pauseKey(of)], ...change })) ? 'resumed' : 'was not paused';
}

/** Sets a per-key concurrency limit. `setting` is the config key of the limit. */
export async function limitKeys(
  client: Coordination,
  layout: Layout,
  { name, setting, limit, ...change }: AuthoredChange & KeysLimit,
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

/** Sets a config key; `none` removes it. */
export async function setSetting(
  client: Coordination,
  layout: Layout,
  { key, value, ...request }: AuthoredChange & { readonly key: string; readonly value: number | 'none' },
): Promise<void> {
  if (value === 'none') await removeSettings(client, layout, { keys: [key], ...request });
  else await publish(client, layout, { change: { set: { [key]: value } }, ...request });
}

/** Removes config keys, and returns whether they existed. */
export function removeSettings(
  client: Coordination,
  layout: Layout,
  { keys, ...request }: AuthoredChange & { readonly keys: readonly string[] },
): Promise<boolean> {
  const removal = publish(client, layout, { change: { remove: keys }, ...request });
  return removal.then(() => true, fallBackOn('key_unknown', false));
}

/** Publishes a change of Reeve's own configuration. */
export async function publish(
  client: Coordination,
  layout: Layout,
  { change, by, ...options }: AuthoredChange & PublishOptions & { readonly change: Changes },
): Promise<void> {
  const { ConfigPublisher } = await import('@reeve/configuration');
  try {
    await new ConfigPublisher(client, { path: configPath(layout.root), author: by }).publish(change, options);
  } catch (error) {
    if (codeOf(error) !== 'key_invalid') throw error;
    // Some queue names, such as "..", are not valid config keys.
    throw new ReeveError({ code: 'invalid_argument' }, messageOf(error), { cause: error });
  }
}

/** @throws ReeveError `invalid_argument` */
function pauseKey(of: Pausable): string {
  if ('queue' in of) return `pauses/${of.queue}`;
  if (Buffer.byteLength(of.handler) <= PAUSABLE_BYTES_MAX) return toPauseKey(of.handler);
  throw invalidArgument(`Cannot pause a handler whose name is longer than ${PAUSABLE_BYTES_MAX} bytes.`);
}
