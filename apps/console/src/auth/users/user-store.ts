import { tryParseJson } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { ensurePath } from '@reeve/recipes';
import { ReeveError } from '@reeve/sdk';
import * as z from 'zod';
import { changeRecord } from '../../records.ts';
import type { Person } from './person.ts';
import {
  addRemoval,
  addSignOut,
  KEEP_MS,
  liftRemoval,
  NO_SIGN_OUTS,
  REMOVED_MAX,
  type SignOuts,
  signOutsSchema,
} from './sign-outs.ts';

const SEEN_BYTES_MAX = 256 * 1024;

const seenUser = z.object({
  id: z.string(),
  name: z.string(),
  via: z.enum(['oidc', 'proxy']),
  aliases: z.array(z.string()),
  seenAt: z.int(),
});
const seenRecord = z.object({ users: z.array(seenUser) });

/** A user who has recently used a console. The list grants nothing. */
export type SeenUser = z.infer<typeof seenUser>;

export interface StoredSignOuts {
  readonly signOuts: SignOuts;
  /** Identifies the write. Absent if nobody was ever signed out. */
  readonly mzxid?: number;
}

/** Stores a namespace's sign-outs and recent users, in one znode each. */
export class UserStore {
  readonly #client: Coordination;
  readonly #signOuts: string;
  readonly #seen: string;

  constructor(client: Coordination, root: string) {
    this.#client = client;
    this.#signOuts = `${root}/sign-outs`;
    this.#seen = `${root}/sign-ins`;
  }

  /** Includes every sign-out that was acknowledged before the call. Returns `known` if nothing has changed. */
  async readSignOuts(known?: StoredSignOuts): Promise<StoredSignOuts> {
    await this.#client.sync(this.#signOuts);
    const current = await this.#client.exists(this.#signOuts);
    if (current === undefined) return { signOuts: NO_SIGN_OUTS };
    if (current.mzxid === known?.mzxid) return known;
    const { data, stat } = await this.#client.getData(this.#signOuts);
    return { signOuts: decodeSignOuts(data), mzxid: stat.mzxid };
  }

  /** Ends the sessions with one of these names. Repeating it ends only sessions that began in between. */
  signOut(names: readonly string[], now: number): Promise<void> {
    return this.#change(this.#signOuts, (data, writtenAt) =>
      names.reduce((known, name) => addSignOut(known, name, { now, writtenAt }), decodeSignOuts(data)),
    );
  }

  /** Refuses the person's sign-ins until `readmit`. @throws ReeveError `refused` if the list is full */
  remove(person: Person): Promise<void> {
    return this.#change(this.#signOuts, (data) => {
      const changed = addRemoval(decodeSignOuts(data), person);
      if (Object.keys(changed.removed ?? {}).length <= REMOVED_MAX) return changed;
      const advice = 'Make room with "reeve access readmit" for people whom the identity provider refuses anyway.';
      throw new ReeveError({ code: 'refused', advice }, `The list of removed people has ${REMOVED_MAX} names.`);
    });
  }

  readmit(name: string): Promise<void> {
    return this.#change(this.#signOuts, (data) => liftRemoval(decodeSignOuts(data), name));
  }

  /** Newest first. */
  async listSeen(): Promise<readonly SeenUser[]> {
    const [found] = await this.#client.multiRead([{ op: 'getData', path: this.#seen }]);
    return found !== undefined && 'data' in found ? decodeSeen(found.data) : [];
  }

  addSeen(added: readonly SeenUser[]): Promise<void> {
    const ids = new Set(added.map(({ id }) => id));
    return this.#change(this.#seen, (data, writtenAt) => {
      const others = decodeSeen(data).filter(({ id, seenAt }) => !ids.has(id) && seenAt > writtenAt - KEEP_MS);
      let bytes = 0;
      const fits = (user: SeenUser) => {
        bytes += Buffer.byteLength(JSON.stringify(user));
        return bytes <= SEEN_BYTES_MAX;
      };
      return { users: [...added, ...others].filter(fits) };
    });
  }

  async #change(path: string, change: (data: Uint8Array | null, writtenAt: number) => object): Promise<void> {
    if ((await this.#client.exists(path)) === undefined) await ensurePath(this.#client, path);
    await changeRecord(this.#client, path, change);
  }
}

function decodeSignOuts(data: Uint8Array | null): SignOuts {
  return signOutsSchema.safeParse(tryParseJson(data)).data ?? NO_SIGN_OUTS;
}

function decodeSeen(data: Uint8Array | null): readonly SeenUser[] {
  return seenRecord.safeParse(tryParseJson(data)).data?.users ?? [];
}
