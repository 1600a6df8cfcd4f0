import { createHash, randomBytes } from 'node:crypto';
import { CodedError, codeOf, tryParseJson } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { createUnder } from '@reeve/recipes';
import { readAll } from '@reeve/task-store';
import * as z from 'zod';
import { RIGHTS, type Right } from '../rights.ts';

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
  /** Time of last use, accurate to 15 minutes. */
  readonly usedAt?: number;
}

/** A token to create, with a secret from `newKey`. */
export interface NewToken extends TokenGrant, Pick<Token, 'name' | 'createdBy'> {
  readonly key: string;
  /** Default: now. */
  readonly createdAt?: number;
}

export class TokenError extends CodedError<{
  readonly code: 'token_exists' | 'token_unknown';
  readonly name: string;
}> {}

export const TOKEN_NAME_RULE = '1 to 64 letters, digits, ".", "_" and "-"';
const NAME = /^[A-Za-z0-9][\w.-]{0,63}$/;
const KEY_BYTES = 32;

const time = z.int().min(0);
const record = z.object({
  v: z.literal(1),
  hash: z.string(),
  may: z.array(z.string()),
  queues: z.array(z.string()).exactOptional(),
  createdAt: time,
  createdBy: z.string().exactOptional(),
  expiresAt: time.exactOptional(),
  usedAt: time.exactOptional(),
});

export function isTokenName(text: string): boolean {
  return NAME.test(text);
}

/** Generates the secret of an API key. */
export function newKey(): string {
  return `reeve_${randomBytes(KEY_BYTES).toString('base64url')}`;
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
      await createUnder(this.#client, path, { data: encode(token), mode: 'persistent' });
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
      await this.#client.setData(path, encode(token), { version: stat.version });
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
    return found.flatMap((one, at) => ('data' in one ? decode(names[at] as string, one.data) : []));
  }

  /** @throws TokenError `token_unknown` */
  async revoke(name: string): Promise<void> {
    try {
      await this.#client.delete(this.#path(name));
    } catch (error) {
      if (codeOf(error) !== 'no_node') throw error;
      throw new TokenError(
        { code: 'token_unknown', name },
        `No API key is named "${name.slice(0, 200)}". Run "reeve token list" to see the names.`,
      );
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
      if (isConflict(error)) return false;
      throw error;
    }
  }

  /** Records the last use, unless the token has changed. */
  async markUsed(name: string, hash: string, usedAt: number): Promise<void> {
    try {
      const { data, stat } = await this.#client.getData(this.#path(name));
      // Keep the rights and fields of a newer release.
      const stored = record.loose().safeParse(tryParseJson(data)).data;
      if (stored?.hash !== hash) return;
      const changed = Buffer.from(JSON.stringify({ ...stored, usedAt }));
      await this.#client.setData(this.#path(name), changed, { version: stat.version });
    } catch (error) {
      // Another console was first, or the token was revoked.
      if (!isConflict(error)) throw error;
    }
  }

  #path(name: string): string {
    return `${this.#folder}/${name}`;
  }
}

function isConflict(error: unknown): boolean {
  return ['bad_version', 'no_node'].includes(codeOf(error) ?? '');
}

function encode({ name: _, ...token }: Token): Buffer {
  return Buffer.from(JSON.stringify({ v: 1, ...token }));
}

function decode(name: string, data: Uint8Array | null): readonly Token[] {
  const parsed = record.safeParse(tryParseJson(data));
  if (!parsed.success) return [];
  const { v: _, may, ...rest } = parsed.data;
  // Ignore rights added by a newer release.
  return [{ name, ...rest, may: RIGHTS.filter((right) => may.includes(right)) }];
}
