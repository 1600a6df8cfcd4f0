/* Each endpoint has its own secret, derived from the key of the namespace. So no receiver can sign a message for another. */
import { createHash, createHmac, randomBytes } from 'node:crypto';
import { codeOf, ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import { readSharedWebhookSecret } from '@reeve/task-store/migration';
import * as z from 'zod';

const KEY_BYTES = 32;
/** How long the previous secret stays in use, so that receivers can switch. */
const OVERLAP_MS = 24 * 3_600_000;
const TRIES_MAX = 10;

const schema = z.object({
  key: z.string(),
  /** The key before the last rotation of all secrets. */
  before: z.object({ key: z.string(), until: z.number() }).exactOptional(),
  /** A secret of all endpoints that the key has replaced. */
  shared: z.object({ secret: z.string(), until: z.number() }).exactOptional(),
  /** The rotations of single secrets, by the hash of the endpoint. */
  rotated: z.record(z.string(), z.object({ times: z.number(), until: z.number() })).exactOptional(),
});

export type WebhookKeys = z.infer<typeof schema>;

/** Returns the secrets that sign a message to this URL, the current one first, in the format of Standard Webhooks 1.0. */
export function listWebhookSecrets(keys: WebhookKeys, url: string, now: number): readonly [string, ...string[]] {
  const endpoint = hashEndpoint(url);
  const { times, until } = keys.rotated?.[endpoint] ?? { times: 0, until: 0 };
  const derive = (key: string, rotations: number) =>
    `whsec_${createHmac('sha256', key).update(`${rotations} ${endpoint}`).digest('base64')}`;
  const signing = keys.before !== undefined && now < keys.before.until ? [keys.key, keys.before.key] : [keys.key];
  const secrets = signing.flatMap((key) => [derive(key, times), ...(now < until ? [derive(key, times - 1)] : [])]);
  if (keys.shared !== undefined && now < keys.shared.until) secrets.push(keys.shared.secret);
  return secrets as [string, ...string[]];
}

/** Replaces the secret of one endpoint, or without a URL those of all. */
export function rotateWebhookKeys(keys: WebhookKeys, url: string | undefined, now: number): WebhookKeys {
  const until = now + OVERLAP_MS;
  if (url === undefined) return { ...keys, key: createKey(), before: { key: keys.key, until } };
  const endpoint = hashEndpoint(url);
  const times = (keys.rotated?.[endpoint]?.times ?? 0) + 1;
  return { ...keys, rotated: { ...keys.rotated, [endpoint]: { times, until } } };
}

/** The query is no part of an endpoint, so that it can differ between tasks. */
function hashEndpoint(url: string): string {
  const { origin, pathname } = new URL(url);
  return createHash('sha256').update(`${origin}${pathname}`).digest('base64url');
}

function createKey(): string {
  return randomBytes(KEY_BYTES).toString('base64');
}

/** Stores the key in a znode that only operators can read. */
export class WebhookKeyStore {
  readonly #client: Coordination;
  readonly #folder: string;

  constructor(client: Coordination, root: string) {
    this.#client = client;
    this.#folder = `${root}/notify`;
  }

  /** Creates the key on first use. */
  async read(options?: RequestOptions): Promise<WebhookKeys> {
    return (await this.#read(options)).keys;
  }

  async rotate(url: string | undefined, options?: RequestOptions): Promise<WebhookKeys> {
    for (let tries = 0; tries < TRIES_MAX; tries += 1) {
      const { keys, version } = await this.#read(options);
      const rotated = rotateWebhookKeys(keys, url, Date.now());
      try {
        await this.#client.setData(`${this.#folder}/key`, encode(rotated), { ...options, version });
        return rotated;
      } catch (error) {
        if (codeOf(error) !== 'bad_version') throw error;
      }
    }
    throw new ReeveError({ code: 'refused' }, 'The webhook secrets are being rotated concurrently. Try again.');
  }

  async #read(options: RequestOptions | undefined) {
    const path = `${this.#folder}/key`;
    const create = async () => {
      await this.#client.create(this.#folder, null, options).catch(ignoreCodes('node_exists'));
      const secret = await readSharedWebhookSecret(this.#client, this.#folder, options);
      const keys = { key: createKey(), ...(secret && { shared: { secret, until: Date.now() + OVERLAP_MS } }) };
      await this.#client.create(path, encode(keys), options).catch(ignoreCodes('node_exists'));
      return this.#client.getData(path, options);
    };
    const { data, stat } =
      (await this.#client.getData(path, options).catch(ignoreCodes('no_node'))) ?? (await create());
    return { keys: schema.parse(JSON.parse(Buffer.from(data ?? []).toString())), version: stat.version };
  }
}

function encode(keys: WebhookKeys): Buffer {
  return Buffer.from(JSON.stringify({ v: 1, ...keys }));
}
