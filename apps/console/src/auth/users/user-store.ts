import { codeOf, tryParseJson } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { ensurePath } from '@reeve/recipes';
import * as z from 'zod';
import { addSignOut, KEEP_MS, NO_SIGN_OUTS, type SignOuts, signOutsSchema } from './sign-outs.ts';

/** Maximum write attempts when concurrent changes conflict. */
const ATTEMPTS_MAX = 20;
const SEEN_BYTES_MAX = 256 * 1024;

const seenUser = z.object({
  id: z.string(),
  name: z.string(),
  via: z.enum(['oidc', 'proxy']),
  aliases: z.array(z.string()),
  seenAt: z.int(),
});
const seenRecord = z.object({ users: z.array(seenUser) });

/** A user who has recently used a console. The list only helps to notice a misspelt name. */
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

  /** Ends the sessions of the users with this name. Repeating it ends only sessions that began in between. */
  signOut(name: string, now: number): Promise<void> {
    return this.#change(this.#signOuts, (data, writtenAt) =>
      addSignOut(decodeSignOuts(data), name, { now, writtenAt }),
    );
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
    for (let tries = 1; ; tries += 1) {
      const { data, stat } = await this.#client.getData(path);
      const changed = Buffer.from(JSON.stringify({ v: 1, ...change(data, stat.mtime) }));
      try {
        await this.#client.setData(path, changed, { version: stat.version });
        return;
      } catch (error) {
        if (codeOf(error) !== 'bad_version' || tries === ATTEMPTS_MAX) throw error;
      }
    }
  }
}

function decodeSignOuts(data: Uint8Array | null): SignOuts {
  return signOutsSchema.safeParse(tryParseJson(data)).data ?? NO_SIGN_OUTS;
}

function decodeSeen(data: Uint8Array | null): readonly SeenUser[] {
  return seenRecord.safeParse(tryParseJson(data)).data?.users ?? [];
}
