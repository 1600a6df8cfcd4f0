import { codeOf } from '@reeve/base';
import { type Coordination, type ReadPart, readMany, type SessionId } from '@reeve/client';
import { sortContenders } from './sequence-order.ts';

/** Maximum number of znodes per multiRead. */
const READ_BATCH_SIZE = 256;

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
  const found: Participant[] = [];
  for (let from = 0; from < contenders.length; from += READ_BATCH_SIZE) {
    const names = contenders.slice(from, from + READ_BATCH_SIZE);
    const parts = names.map((name): ReadPart => ({ op: 'getData', path: `${path}/${name}` }));
    const results = await readMany(client, parts);
    for (const [at, result] of results.entries()) {
      // Deleted since the listing.
      if (!result.ok || !('data' in result)) continue;
      const { czxid, ctime, ephemeralOwner } = result.stat;
      found.push({
        path: `${path}/${names[at]}`,
        role: holds(contenders, from + at) ? 'holds' : 'waits',
        // Copy the data, which is a view into a larger network buffer.
        data: Buffer.from(result.data ?? ''),
        fence: czxid,
        since: ctime,
        sessionId: ephemeralOwner,
      });
    }
  }
  return found;
}

async function listContenders(client: Coordination, path: string): Promise<readonly string[]> {
  try {
    return sortContenders(await client.getChildren(path));
  } catch (error) {
    if (codeOf(error) === 'no_node') return [];
    throw error;
  }
}
