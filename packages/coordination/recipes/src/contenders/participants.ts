import { fallBackOn } from '@reeve/base';
import { type Coordination, type ReadPart, readMany, type SessionId, type WatchOptions } from '@reeve/client';
import { sortContenders } from './sequence-order.ts';

/** A holder of, or waiter for, a lock, a semaphore permit or leadership. */
export interface Participant {
  readonly path: string;
  readonly role: 'holds' | 'waits';
  /** The data of the participant's znode. */
  readonly data: Buffer;
  /** The participant's current or future fencing token. */
  readonly fence: number;
  /** When the participant joined, in milliseconds since the epoch on the server's clock. */
  readonly since: number;
  readonly sessionId: SessionId;
}

/** The parent znode to read, and a predicate that identifies the holders. */
export interface ParticipantQuery {
  readonly path: string;
  readonly holds: (contenders: readonly string[], own: number) => boolean;
}

/** Lists the participants in sequence order. Returns an empty list if the parent does not exist. */
export async function listParticipants(
  client: Coordination,
  { path, holds }: ParticipantQuery,
): Promise<readonly Participant[]> {
  const contenders = await listContenders(client, path);
  const parts = contenders.map((name): ReadPart => ({ op: 'getData', path: `${path}/${name}` }));
  return (await readMany(client, parts)).flatMap((result, at): Participant[] => {
    // Deleted since the listing.
    if (!('data' in result)) return [];
    const { czxid: fence, ctime: since, ephemeralOwner: sessionId } = result.stat;
    const role = holds(contenders, at) ? 'holds' : 'waits';
    // Copy the data, which is a view into a larger network buffer.
    const data = Buffer.from(result.data ?? '');
    return [{ path: `${path}/${contenders[at]}`, role, data, fence, since, sessionId }];
  });
}

/** Lists the contenders in sequence order. A deleted parent has none. */
export async function listContenders(client: Coordination, path: string, options: WatchOptions = {}) {
  return sortContenders(await client.getChildren(path, options).catch(fallBackOn('no_node', [])));
}
