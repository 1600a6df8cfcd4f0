import { type Logger, messageOf } from '@reeve/base';
import { withTimeout } from '@reeve/base/async';
import type { Reeve } from '@reeve/sdk';
import type { WithStore } from '../../bind-store.ts';
import { bindStore } from '../../bind-store.ts';
import { CachedValue } from '../../cache/cached-value.ts';
import type { SignOuts } from './sign-outs.ts';
import { listAliases, toUserId, toUserName, type User } from './user.ts';
import { type SeenUser, type StoredSignOuts, UserStore } from './user-store.ts';

const AGE_MS_MAX = 400;
const READ_MS_MAX = 3_000;
/** Every console that reaches a coordinator knows of a sign-out within this time. */
export const SIGN_OUT_MS = 1_000;
/** Minimum interval between two records of one user. */
const SEEN_MS = 3_600_000;
const SEEN_MAX = 10_000;

/** A console's view of the sign-outs. The last one stays in use while no coordinator is reachable. */
export class UserDirectory {
  readonly #withStore: WithStore<UserStore>;
  readonly #logger: Logger;
  readonly #signOuts: CachedValue<SignOuts>;
  #stored: StoredSignOuts | undefined;
  /** When each user was last recorded, by id. */
  readonly #seenAt = new Map<string, number>();
  #unwritten: SeenUser[] = [];
  #writing: Promise<void> = Promise.resolve();

  constructor(reeve: Reeve, logger: Logger) {
    this.#withStore = bindStore(reeve, UserStore, { timeoutMs: READ_MS_MAX });
    this.#logger = logger;
    this.#signOuts = new CachedValue({ keepWarm: true, ageMsMax: AGE_MS_MAX, read: () => this.#read() });
  }

  /** Rejects only if the sign-outs have never been read. */
  async getSignOuts(): Promise<SignOuts> {
    return (await this.#signOuts.get()).value;
  }

  /** Returns the stamp for a new session. An outdated one can only end the session early. */
  async readStamp(): Promise<number> {
    // Bound the wait here too: while the coordinator session is suspended, a request can outlast the read's own
    // deadline.
    await withTimeout(this.#read(), READ_MS_MAX).catch(() => {});
    return this.#stored?.signOuts.latest ?? 0;
  }

  /** Ends the sessions with one of these names. Returns whether that was stored. */
  async signOut(names: readonly string[], now: number): Promise<boolean> {
    try {
      await this.#withStore((store) => store.signOut(names, now));
      return true;
    } catch (error) {
      this.#logger.warn(
        { event: 'console_sign_out_unstored', user: names[0], reason: messageOf(error) },
        "cannot store a sign-out; it ends only this browser's session",
      );
      return false;
    } finally {
      this.expire();
    }
  }

  /** Makes the next request read the sign-outs again. */
  expire(): void {
    this.#signOuts.expire();
  }

  /** Records in the background that a user is active. */
  noteSeen(user: User, now: number): void {
    const id = toUserId(user);
    if (now - (this.#seenAt.get(id) ?? Number.NEGATIVE_INFINITY) < SEEN_MS || this.#unwritten.length >= SEEN_MAX)
      return;
    if (this.#seenAt.size >= SEEN_MAX) this.#seenAt.clear();
    this.#seenAt.set(id, now);
    this.#unwritten.push({ id, name: toUserName(user), via: user.via, aliases: [...listAliases(user)], seenAt: now });
    if (this.#unwritten.length === 1) this.#writing = this.#writing.then(() => this.#writeSeen());
  }

  async #writeSeen(): Promise<void> {
    const users = this.#unwritten;
    this.#unwritten = [];
    await this.#withStore((store) => store.addSeen(users)).catch((error: unknown) => {
      this.#logger.debug({ reason: messageOf(error) }, 'cannot record the users of the console');
    });
  }

  async #read(): Promise<SignOuts> {
    this.#stored = await this.#withStore((store) => store.readSignOuts(this.#stored));
    return this.#stored.signOuts;
  }
}

/** What the authentication of requests needs. */
export type Directory = Pick<UserDirectory, 'getSignOuts' | 'readStamp' | 'signOut' | 'noteSeen'>;
