import { createHash, randomBytes } from 'node:crypto';
import { CodedError, codeOf } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { createUnder } from '@reeve/recipes';
import { readAll } from '@reeve/task-store';
import * as z from 'zod';
import { RIGHTS, type Right } from '../api/rights.ts';

/** What a token allows. */
export interface TokenGrant {
  readonly may: readonly Right[];
  /** Only tasks of these queues; of all where it is missing. */
  readonly queues?: readonly string[];
  readonly expiresAt?: number;
}

/** A key for a program, as it is kept: the key itself is not. */
export interface Token extends TokenGrant {
  readonly name: string;
  /** SHA-256 of the key. */
  readonly hash: string;
  readonly createdAt: number;
  readonly createdBy?: string;
  /** When it was used last, to a quarter of an hour. */
  readonly usedAt?: number;
}

/** A token to make, for a key that `newKey` has made. */
export interface NewToken extends TokenGrant, Pick<Token, 'name' | 'createdBy'> {
  readonly key: string;
}

/** Why there is no such token, or no second one. */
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

/** A key that nobody can guess, and that nobody can find out later. */
export function newKey(): string {
  return `reeve_${randomBytes(KEY_BYTES).toString('base64url')}`;
}

export function hashOf(key: string): string {
  return createHash('sha256').update(key).digest('hex');
}

/** Tokens as znodes of a namespace. */
export class TokenStore {
  readonly #client: Coordination;
  readonly #folder: string;

  constructor(client: Coordination, root: string) {
    this.#client = client;
    this.#folder = `${root}/tokens`;
  }

  /**
   * Makes a token for a key, also in place of one whose time is over. The same again, after an answer that was lost, makes
   * no other.
   *
   * @throws TokenError `token_exists`
   */
  async create({ name, key, ...grant }: NewToken): Promise<Token> {
    const token: Token = { name, hash: hashOf(key), createdAt: Date.now(), ...grant };
    const path = this.#pathOf(name);
    try {
      await createUnder(this.#client, path, { data: encode(token), mode: 'persistent' });
    } catch (error) {
      if (codeOf(error) !== 'node_exists') throw error;
      const { data, stat } = await this.#client.getData(path);
      const [known] = decode(name, data);
      if (known?.hash === token.hash) return known;
      const isOver = known?.expiresAt !== undefined && known.expiresAt <= token.createdAt;
      if (!isOver) {
        const message = `there is a token ${name} already: revoke it first, or choose another name`;
        throw new TokenError({ code: 'token_exists', name }, message);
      }
      await this.#client.setData(path, encode(token), { version: stat.version });
    }
    return token;
  }

  /** All tokens, by name. One that cannot be read lets nobody in. */
  async list(): Promise<readonly Token[]> {
    const [folder] = await this.#client.multiRead([{ op: 'getChildren', path: this.#folder }]);
    const names = folder !== undefined && 'children' in folder ? folder.children.toSorted() : [];
    const found = await readAll(
      this.#client,
      names.map((name) => this.#pathOf(name)),
    );
    return found.flatMap((one, at) => ('data' in one ? decode(names[at] as string, one.data) : []));
  }

  /** Nobody gets in by it any more. @throws TokenError `token_unknown` */
  async revoke(name: string): Promise<void> {
    try {
      await this.#client.delete(this.#pathOf(name));
    } catch (error) {
      if (codeOf(error) !== 'no_node') throw error;
      throw new TokenError({ code: 'token_unknown', name }, `there is no token ${name}: see "reeve token list"`);
    }
  }

  /** Removes a token whose time was over before `before`, unless it has been made anew. Says whether it has. */
  async removeOver(name: string, before: number): Promise<boolean> {
    const path = this.#pathOf(name);
    try {
      const { data, stat } = await this.#client.getData(path);
      const [token] = decode(name, data);
      if ((token?.expiresAt ?? before) >= before) return false;
      await this.#client.delete(path, { version: stat.version });
      return true;
    } catch (error) {
      // Another console was faster.
      if (isChanged(error)) return false;
      throw error;
    }
  }

  /** Keeps when it was used, unless it has changed meanwhile. */
  async markUsed(name: string, hash: string, usedAt: number): Promise<void> {
    try {
      const { data, stat } = await this.#client.getData(this.#pathOf(name));
      const [token] = decode(name, data);
      if (token?.hash !== hash) return;
      await this.#client.setData(this.#pathOf(name), encode({ ...token, usedAt }), { version: stat.version });
    } catch (error) {
      // Another console was faster, or somebody has revoked it.
      if (!isChanged(error)) throw error;
    }
  }

  #pathOf(name: string): string {
    return `${this.#folder}/${name}`;
  }
}

function isChanged(error: unknown): boolean {
  return ['bad_version', 'no_node'].includes(codeOf(error) ?? '');
}

function encode({ name: _, ...token }: Token): Buffer {
  return Buffer.from(JSON.stringify({ v: 1, ...token }));
}

function decode(name: string, data: Uint8Array | null): readonly Token[] {
  const parsed = record.safeParse(jsonOf(data));
  if (!parsed.success) return [];
  const { v: _, may, ...rest } = parsed.data;
  // A newer release may know more rights.
  return [{ name, ...rest, may: RIGHTS.filter((right) => may.includes(right)) }];
}

function jsonOf(data: Uint8Array | null): unknown {
  try {
    return JSON.parse(Buffer.from(data ?? []).toString());
  } catch {
    return undefined;
  }
}
