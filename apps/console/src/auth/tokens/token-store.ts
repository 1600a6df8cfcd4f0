import { createHash, randomBytes } from 'node:crypto';
import { CodedError, codeOf, ignoreCodes, tryParseJson } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { createUnder } from '@reeve/recipes';
import { readAll } from '@reeve/task-store';
import * as z from 'zod';
import { changeRecord, encodeRecord } from '../../records.ts';
import { RIGHTS, type Right } from '../rights.ts';
import type { Person } from '../users/person.ts';
import { withOwners } from './key-owners.ts';

export interface TokenGrant {
  readonly may: readonly Right[];
  /** Restricts the token to these queues. Absent means all queues. */
  readonly queues?: readonly string[];
  readonly expiresAt?: number;
}

/** A stored API key. The secret itself is not stored. */
export interface Token extends TokenGrant {
  readonly name: string;
  /** SHA-256 of the key. */
  readonly hash: string;
  readonly createdAt: number;
  readonly createdBy?: string;
  /** The person behind the key, also through other keys. The key ends with that person's access. */
  readonly owner?: Person;
  /** Time of last use, accurate to 15 minutes. */
  readonly usedAt?: number;
}

/** A token to create, with a secret from `newKey`. */
export interface NewToken extends TokenGrant, Pick<Token, 'name' | 'createdBy' | 'owner'> {
  readonly key: string;
  /** Default: now. */
  readonly createdAt?: number;
}

export class TokenError extends CodedError<{
  readonly code: 'token_exists' | 'token_unknown';
  readonly name: string;
}> {}

const KEY_BYTES = 32;

const time = z.int().min(0);
const record = z.object({
  v: z.literal(1),
  hash: z.string(),
  may: z.array(z.string()),
  queues: z.array(z.string()).exactOptional(),
  createdAt: time,
  createdBy: z.string().exactOptional(),
  owner: z.array(z.string()).exactOptional(),
  expiresAt: time.exactOptional(),
  usedAt: time.exactOptional(),
});

/** Generates the secret of an API key. */
export function newKey(): string {
  return `reeve_${randomBytes(KEY_BYTES).toString('base64url')}`;
}

/** What a list shows of a key. */
export function toSummary({ hash: _, owner, ...token }: Token) {
  return { ...token, ...(owner && { owner: owner[0] }) };
}

export function hashKey(key: string): string {
  return createHash('sha256').update(key).digest('hex');
}

/** Stores a namespace's tokens, one znode each. */
export class TokenStore {
  readonly #client: Coordination;
  readonly #folder: string;

  constructor(client: Coordination, root: string) {
    this.#client = client;
    this.#folder = `${root}/tokens`;
  }

  /**
   * Creates a token, replacing an expired one of the same name. Idempotent for the same key.
   *
   * @throws TokenError `token_exists`
   */
  async create({ name, key, ...grant }: NewToken): Promise<Token> {
    const token: Token = { name, hash: hashKey(key), createdAt: Date.now(), ...grant };
    const path = this.#path(name);
    try {
      await createUnder(this.#client, path, { data: encodeRecord(toRecord(token)), mode: 'persistent' });
    } catch (error) {
      if (codeOf(error) !== 'node_exists') throw error;
      const { data, stat } = await this.#client.getData(path);
      const [known] = decode(name, data);
      if (known?.hash === token.hash) return known;
      const isExpired = known?.expiresAt !== undefined && known.expiresAt <= token.createdAt;
      if (!isExpired) {
        const message = `An API key named "${name}" already exists. Revoke it first, or choose another name.`;
        throw new TokenError({ code: 'token_exists', name }, message);
      }
      await this.#client.setData(path, encodeRecord(toRecord(token)), { version: stat.version });
    }
    return token;
  }

  /** Returns all readable tokens, sorted by name. */
  async list(): Promise<readonly Token[]> {
    const [folder] = await this.#client.multiRead([{ op: 'getChildren', path: this.#folder }]);
    const names = folder !== undefined && 'children' in folder ? folder.children.toSorted() : [];
    const found = await readAll(
      this.#client,
      names.map((name) => this.#path(name)),
    );
    return withOwners(found.flatMap((one, at) => ('data' in one ? decode(names[at] as string, one.data) : [])));
  }

  /** Gives a key to another person. @throws TokenError `token_unknown` */
  async handOver(name: string, owner: Person): Promise<void> {
    await changeRecord(this.#client, this.#path(name), (data) => {
      const [token] = decode(name, data);
      if (token === undefined) throw unknownError(name);
      return toRecord({ ...token, owner });
    }).catch((error: unknown) => {
      throw codeOf(error) === 'no_node' ? unknownError(name) : error;
    });
  }

  /** @throws TokenError `token_unknown` */
  async revoke(name: string): Promise<void> {
    try {
      await this.#client.delete(this.#path(name));
    } catch (error) {
      throw codeOf(error) === 'no_node' ? unknownError(name) : error;
    }
  }

  /** Removes a token that expired before `before`, unless it was re-created. Returns whether it was removed. */
  async removeExpired(name: string, before: number): Promise<boolean> {
    const path = this.#path(name);
    try {
      const { data, stat } = await this.#client.getData(path);
      const [token] = decode(name, data);
      if ((token?.expiresAt ?? before) >= before) return false;
      await this.#client.delete(path, { version: stat.version });
      return true;
    } catch (error) {
      // Another console was first.
      if (codeOf(error) === 'bad_version' || codeOf(error) === 'no_node') return false;
      throw error;
    }
  }

  /** Records the last use, unless the token has changed. */
  async markUsed(name: string, hash: string, usedAt: number): Promise<void> {
    await changeRecord(this.#client, this.#path(name), (data) => {
      // Keep the rights and fields of a newer release.
      const stored = record.loose().safeParse(tryParseJson(data)).data;
      return stored?.hash === hash ? { ...stored, usedAt } : undefined;
    }).catch(ignoreCodes('no_node'));
  }

  #path(name: string): string {
    return `${this.#folder}/${name}`;
  }
}

function unknownError(name: string): TokenError {
  const message = `No API key is named "${name.slice(0, 200)}". Run "reeve token list" to see the names.`;
  return new TokenError({ code: 'token_unknown', name }, message);
}

function toRecord({ name: _, ...token }: Token): object {
  return token;
}

function decode(name: string, data: Uint8Array | null): readonly Token[] {
  const parsed = record.safeParse(tryParseJson(data));
  if (!parsed.success) return [];
  const { v: _, may, ...rest } = parsed.data;
  // Ignore rights added by a newer release.
  return [{ name, ...rest, may: RIGHTS.filter((right) => may.includes(right)) }];
}
