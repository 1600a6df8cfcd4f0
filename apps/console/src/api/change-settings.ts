import type { Coordination, RequestOptions } from '@reeve/client';
import { getSession } from '@reeve/sdk/following';
import type { Layout } from '@reeve/tasks';
import { formatAuthor } from '../auth/caller.ts';
import type { ConsoleState } from '../console-state.ts';
import type { RequestContext } from './route.ts';

/** The author and the deadline of a change. */
export interface SettingsChange extends RequestOptions {
  readonly by: string;
}

/** Changes settings in the coordinators, so that the next read of this console shows them. */
export async function changeSettings<T>(
  { state, caller, signal }: RequestContext,
  work: (client: Coordination, layout: Layout, change: SettingsChange) => Promise<T>,
): Promise<T> {
  const { connection, layout } = getSession(state.reeve);
  const by = formatAuthor(caller);
  const result = await connection.run((client, request) => work(client, layout, { ...request, by }), { signal });
  expireSettings(state);
  return result;
}

export function expireSettings({ caches, overview, shared }: ConsoleState): void {
  for (const cache of [caches.membership, caches.limitedKeys, caches.fleets, overview]) cache.expire();
  shared.clear();
}
