import { AccessStore } from '@reeve/access';
import { ignoreCodes } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { OWNER_USER, type RequestOptions } from '@reeve/client';
import { ReeveError } from '@reeve/sdk';
import { Layout } from '@reeve/tasks';
import type { PersonReport, PersonSummary } from '../api/schemas/responses.ts';
import { LinkStore } from '../auth/links/link-store.ts';
import { type Token, TokenStore, toSummary } from '../auth/tokens/token-store.ts';
import { foldName, hasName, LINK_USER_NAME, type Person, VISITOR_NAME } from '../auth/users/person.ts';
import { isRemoved, listRemoved } from '../auth/users/sign-outs.ts';
import { type SeenUser, UserStore } from '../auth/users/user-store.ts';
import { readCreations } from './creations.ts';

/** Each pass finds the keys that were created during the one before. */
const PASSES_MAX = 10;

export interface EndOptions {
  /** `remove` also refuses later sign-ins. */
  readonly how: 'sign-out' | 'remove';
  /** The new owner of the person's API keys. Without one, they are revoked. */
  readonly handOverTo?: string | undefined;
}

/** The people of one namespace: its users, and the owners of its links and API keys. */
export class People {
  readonly #client: Coordination;
  readonly #root: string;
  readonly #users: UserStore;
  readonly #tokens: TokenStore;
  readonly #links: LinkStore;

  constructor(client: Coordination, root: string) {
    this.#client = client;
    this.#root = root;
    this.#users = new UserStore(client, root);
    this.#tokens = new TokenStore(client, root);
    this.#links = new LinkStore(client, root);
  }

  /** Sorted by name. */
  async list(): Promise<readonly PersonSummary[]> {
    const { seen, tokens, links, signOuts } = await this.#read();
    const people = new Map<string, Person>();
    const owners = [...tokens, ...links].flatMap(({ owner }) => (owner === undefined ? [] : [owner]));
    const others = [...owners, ...listRemoved(signOuts).map((name) => [name])];
    for (const { name, aliases } of seen) people.set(foldName(name), aliases);
    for (const person of others.filter((one) => !seen.some(({ aliases }) => hasName(aliases, one.slice(0, 1)))))
      people.set(foldName(person[0] ?? ''), person);
    return [...people.values()]
      .map((person) => {
        const name = person[0] ?? '';
        const seenAt = seen.find((user) => user.name === name)?.seenAt;
        const names = expandName(name, seen);
        const keys = tokens.filter(({ owner }) => hasName(owner, names)).length;
        return { name, keys, removed: isRemoved(signOuts, person), ...(seenAt !== undefined && { seenAt }) };
      })
      .toSorted((a, b) => a.name.localeCompare(b.name));
  }

  /** Lists what a person has created. */
  async describe(name: string): Promise<PersonReport> {
    return (await this.#find(name)).holdings;
  }

  /**
   * Ends the person's sessions, unused links and API keys, and returns what they had before. It can be repeated.
   * A console may have failed to record a sign-in, so an unknown name is signed out too.
   *
   * @throws ReeveError `invalid_argument`, `refused`
   */
  async endAccess(name: string, { how, handOverTo }: EndOptions): Promise<PersonReport> {
    const { names, holdings } = await this.#find(name);
    if (how === 'remove' && handOverTo !== undefined && hasName(names, [handOverTo]))
      throw new ReeveError({ code: 'invalid_argument' }, 'API keys cannot be handed over to the person who leaves.');
    if (how === 'remove') await this.#users.remove(names);
    await this.#links.expire(names);
    await this.#users.signOut(names, Date.now());
    const keys = await this.#endKeys(names, handOverTo);
    return { ...holdings, removed: holdings.removed || how === 'remove', keys: keys.map(toSummary) };
  }

  /** Returns those of the names that are removed. */
  async filterRemoved(names: readonly string[]): Promise<readonly string[]> {
    const { signOuts } = await this.#users.readSignOuts();
    return names.filter((name) => isRemoved(signOuts, [name]));
  }

  /** Lets a removed person sign in again. Returns whether they were removed. */
  async readmit(name: string): Promise<boolean> {
    const wasRemoved = isRemoved((await this.#users.readSignOuts()).signOuts, [name]);
    await this.#users.readmit(name);
    return wasRemoved;
  }

  async #endKeys(names: Person, handOverTo: string | undefined): Promise<readonly Token[]> {
    const ended = new Map<string, Token>();
    for (let pass = 1; pass <= PASSES_MAX; pass += 1) {
      const left = (await this.#tokens.list()).filter(({ owner, hash }) => hasName(owner, names) && !ended.has(hash));
      if (left.length === 0) return [...ended.values()].toSorted((a, b) => a.name.localeCompare(b.name));
      // Newest first, because the owner of a key may be known only through the key that has created it.
      for (const token of left.toSorted((a, b) => b.createdAt - a.createdAt)) {
        const { name } = token;
        const change = handOverTo === undefined ? this.#tokens.revoke(name) : this.#tokens.handOver(name, [handOverTo]);
        await change.catch(ignoreCodes('token_unknown'));
        ended.set(token.hash, token);
      }
    }
    const advice = 'Repeat the command, and revoke any role of this person first.';
    throw new ReeveError({ code: 'refused', advice }, `New API keys of "${names[0]}" keep appearing.`);
  }

  async #find(name: string): Promise<{ readonly names: Person; readonly holdings: PersonReport }> {
    const { seen, tokens, links, signOuts } = await this.#read();
    const names = expandName(name, seen);
    const keys = tokens.filter(({ owner }) => hasName(owner, names));
    const otherKeys = tokens.filter((one) => !keys.includes(one) && hasName([one.createdBy ?? ''], names));
    const owners = [...tokens, ...links].map(({ owner }) => owner);
    const creations = await readCreations(this.#client, new Layout(this.#root), { names, owners });
    const removed = isRemoved(signOuts, names);
    const known = [
      ...[LINK_USER_NAME, VISITOR_NAME, ...tokens.flatMap((token) => [token.name, `key:${token.name}`])],
      ...[...seen.flatMap(({ aliases }) => aliases), ...links.flatMap(({ owner }) => owner ?? [])],
    ];
    const created = [keys, otherKeys, creations.schedules, creations.webhooks, creations.fleets];
    const holdings = {
      name,
      known: removed || hasName(known, names) || created.some(({ length }) => length > 0),
      removed,
      users: seen.filter(({ aliases }) => hasName(aliases, [name])).map((user) => user.name),
      keys: keys.map(toSummary),
      otherKeys: otherKeys.map(toSummary),
      ...creations,
    };
    return { names, holdings };
  }

  async #read() {
    // It comes first, because it waits until this coordinator is up to date.
    const { signOuts } = await this.#users.readSignOuts();
    const [seen, tokens, links] = await Promise.all([this.#users.listSeen(), this.#tokens.list(), this.#links.links()]);
    return { seen, tokens, links, signOuts };
  }
}

/** Adds the unique names of the users with this name. Their other aliases may belong to other people too. */
function expandName(name: string, seen: readonly SeenUser[]): Person {
  const users = seen.filter(({ aliases }) => hasName(aliases, [name]));
  return [...new Set([name, ...users.flatMap((user) => [user.name, user.id])])];
}

/** Whether a client needs no identity of its own for full access: roles are off, or `client` has none itself. */
export async function isAccessShared(client: Coordination, root: string, options?: RequestOptions): Promise<boolean> {
  if ((await new AccessStore(client, root).read(options)).state !== 'in effect') return true;
  const isOwner = (user: string) => user === OWNER_USER || (user.startsWith(`${OWNER_USER}@`) && /:\d+$/.test(user));
  const identities = (await client.whoAmI?.(options)) ?? [];
  return identities.every(({ scheme, user }) => scheme === 'ip' || isOwner(user));
}
