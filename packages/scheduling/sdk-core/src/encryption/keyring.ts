/* Finds keys by id. It uses nothing of Node, because `reeve/http` and `reeve/outbox` run on any runtime. */

import { messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { isKeyId, KEY_ID_RULE } from '@reeve/tasks/encrypted';
import { requireKnownOptions } from '../options/known-options.ts';
import { ReeveError } from '../reeve-error.ts';
import { invalidArgument, quoteValue } from '../submit/argument-checks.ts';

/** A key of 32 random bytes, or their base64. */
export type EncryptionKey = string | Uint8Array;

/** The keys with which a process encrypts and decrypts tasks. */
export interface EncryptionOptions {
  /** The keys by id, or a function that returns one, or undefined if it does not exist. A key is cached for 10 seconds. */
  readonly keys?:
    | Readonly<Record<string, EncryptionKey | undefined>>
    | ReadonlyMap<string, EncryptionKey>
    | ((keyId: string) => EncryptionKey | undefined | PromiseLike<EncryptionKey | undefined>)
    | undefined;
  /** Replaces `keys`: a JSON file with the keys by id, in base64. Changes apply within 10 seconds. */
  readonly keyFile?: string | undefined;
  /** The key of the tasks that name none. A worker with this option runs only encrypted tasks. */
  readonly keyId?: string | undefined;
}

/** AES-256-GCM with one key. `data` is the nonce, the ciphertext and the tag, in base64. */
export interface Cipher {
  readonly keyId: string;
  /** See `EncryptedValue.check`. */
  readonly check: string;
  /** With `scope`, the nonce derives from it and the text, so that a repeated value is recognised without the key. */
  encrypt(text: string, scope?: string): string | Promise<string>;
  /** Throws or rejects if the data is damaged, or is from another key. */
  decrypt(data: string): string | Promise<string>;
}

export const KEY_BYTES = 32;
export const NONCE_BYTES = 12;
export const TAG_BYTES = 16;
/** Derives the key for synthetic nonces. */
export const NONCE_LABEL = 'reeve nonce';
/** Derives the fingerprint of a key. */
export const CHECK_LABEL = 'reeve check';
export const CHECK_BYTES = 6;

export const KEY_FILE_VARIABLE = 'REEVE_ENCRYPTION_KEY_FILE';
const KEY_ID_VARIABLE = 'REEVE_ENCRYPTION_KEY_ID';

const FOUND_MS = 9_000;
const MISSING_MS = 1_000;
const LOOKUP_MS_MAX = 10_000;
const CACHED_MAX = 10_000;

type FindKey = (keyId: string) => unknown;
type CreateCipher<C> = (keyId: string, key: Uint8Array<ArrayBuffer>) => C | Promise<C>;

interface Lookup<C> {
  readonly result: Promise<C>;
  cipher?: C;
  expiresAt: number;
}

/** Finds the cipher of a key. */
export type Keys<C extends Cipher = Cipher> = Pick<Keyring<C>, 'get'>;

/** The keys of one client or worker. */
export class Keyring<C extends Cipher = Cipher> {
  readonly defaultKeyId: string | undefined;
  readonly #findKey: FindKey;
  readonly #createCipher: CreateCipher<C>;
  readonly #lookups = new Map<string, Lookup<C>>();

  /** Returns undefined if neither the option nor the environment has keys. @throws ReeveError `invalid_argument` */
  static open<C extends Cipher>(
    given: EncryptionOptions | undefined,
    createCipher: CreateCipher<C>,
  ): Keyring<C> | undefined {
    const options = given === undefined ? readVariables() : given;
    return options === undefined ? undefined : new Keyring(options, createCipher);
  }

  private constructor(options: EncryptionOptions, createCipher: CreateCipher<C>) {
    // The value is not quoted, because it may be a key.
    if (typeof options !== 'object' || options === null)
      throw invalidArgument("`encryption` must be an object, such as { keyFile: 'keys.json', keyId: 'k1' }.");
    requireKnownOptions(options, { of: '`encryption`', known: ['keys', 'keyFile', 'keyId'] });
    if (options.keyId !== undefined) requireKeyId(options.keyId, '`encryption.keyId`');
    this.defaultKeyId = options.keyId;
    this.#findKey = toFindKey(options);
    this.#createCipher = createCipher;
  }

  /** Returns the cipher if it needs no lookup. */
  peek(keyId: string): C | undefined {
    const lookup = this.#lookups.get(keyId);
    return lookup !== undefined && lookup.expiresAt > performance.now() ? lookup.cipher : undefined;
  }

  /** Concurrent calls share a lookup, and so resume in their order. @throws ReeveError `encryption_key_missing` */
  get(keyId: string): Promise<C> {
    const known = this.#lookups.get(keyId);
    if (known !== undefined && known.expiresAt > performance.now()) return known.result;
    this.#lookups.delete(keyId);
    if (this.#lookups.size >= CACHED_MAX) this.#lookups.delete(this.#lookups.keys().next().value as string);
    const lookup: Lookup<C> = { result: this.#lookUp(keyId), expiresAt: Number.POSITIVE_INFINITY };
    this.#lookups.set(keyId, lookup);
    lookup.result.then(
      (cipher) => Object.assign(lookup, { cipher, expiresAt: performance.now() + FOUND_MS }),
      () => Object.assign(lookup, { expiresAt: performance.now() + MISSING_MS }),
    );
    return lookup.result;
  }

  /** Returns keys that include this one, so that a running attempt does not depend on further lookups. */
  pin(cipher: C | undefined): Keys<C> {
    return { get: (keyId) => (keyId === cipher?.keyId ? Promise.resolve(cipher) : this.get(keyId)) };
  }

  async #lookUp(keyId: string): Promise<C> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(invalidArgument(`No answer within ${LOOKUP_MS_MAX} ms.`)), LOOKUP_MS_MAX);
    });
    let key: Uint8Array<ArrayBuffer> | undefined;
    try {
      // The id may come from stored data, and the application may build a path or a query from it.
      const found = isKeyId(keyId) ? await Promise.race([this.#findKey(keyId), late]) : undefined;
      key = found === undefined || found === null ? undefined : parseKey(keyId, found);
    } catch (cause) {
      const message = `Cannot load the encryption key ${quoteValue(keyId)}: ${messageOf(cause)}`;
      throw new ReeveError({ code: 'encryption_key_missing', encryptionKeyId: keyId }, message, { cause });
    } finally {
      clearTimeout(timer);
    }
    if (key === undefined) throw toMissingKeyError(keyId);
    return this.#createCipher(keyId, key);
  }
}

/** @throws ReeveError `encryption_key_missing`, also if the process has no keys */
export function getCipher<C extends Cipher>(keyring: Keys<C> | undefined, keyId: string): Promise<C> {
  return keyring?.get(keyId) ?? Promise.reject(toMissingKeyError(keyId));
}

export function toMissingKeyError(keyId: string): ReeveError {
  const advice = `Supply it with the option \`encryption\` or the file in ${KEY_FILE_VARIABLE}. If the key was deleted, its values are erased.`;
  const message = `This process does not have the encryption key ${quoteValue(keyId)}.`;
  return new ReeveError({ code: 'encryption_key_missing', encryptionKeyId: keyId, advice }, message);
}

/** An invalid id is not quoted, because it may be a key that was passed in its place. @throws ReeveError */
export function requireKeyId(
  keyId: unknown,
  name: string,
  code: 'invalid_argument' | 'invalid_task' = 'invalid_argument',
): string {
  if (isKeyId(keyId)) return keyId;
  throw new ReeveError({ code }, `${name} must be the id of a key, such as "k1": ${KEY_ID_RULE}.`);
}

function readVariables(): EncryptionOptions | undefined {
  const [keyFile, keyId] = [readVariable(KEY_FILE_VARIABLE), readVariable(KEY_ID_VARIABLE)];
  if (keyId !== undefined) requireKeyId(keyId, KEY_ID_VARIABLE);
  if (keyFile !== undefined) return { keyFile, keyId };
  if (keyId === undefined) return undefined;
  throw invalidArgument(
    `${KEY_ID_VARIABLE} is set, but ${KEY_FILE_VARIABLE} is not. Set it to the file with the keys.`,
  );
}

function readVariable(name: string): string | undefined {
  try {
    return globalThis.process?.env[name] || undefined;
  } catch {
    // Deno throws without the permission, and `reeve/http` must run with none but the network.
    return undefined;
  }
}

function toFindKey({ keys, keyFile }: EncryptionOptions): FindKey {
  if ((keys === undefined) === (keyFile === undefined))
    throw invalidArgument('`encryption` requires either `keys` or `keyFile`.');
  if (keyFile !== undefined) return followKeyFile(keyFile);
  if (typeof keys === 'function') return keys;
  if (typeof keys !== 'object' || keys === null || Array.isArray(keys) || ArrayBuffer.isView(keys))
    throw invalidArgument('`encryption.keys` must have the keys by id, such as { k1: key }, or be a function.');
  const isMap = Symbol.iterator in keys;
  for (const [keyId, key] of isMap ? keys : Object.entries(keys))
    parseKey(requireKeyId(keyId, 'Each name in `encryption.keys`'), key);
  return (keyId) => (isMap ? keys.get(keyId) : Object.hasOwn(keys, keyId) ? keys[keyId] : undefined);
}

/** Reads the file at once, so that a mistake stops the process at its start. */
function followKeyFile(path: string): FindKey {
  let [keys, readAt] = [readKeyFile(path), performance.now()];
  return (keyId) => {
    if (performance.now() - readAt >= MISSING_MS) [keys, readAt] = [readKeyFile(path), performance.now()];
    return keys.get(keyId);
  };
}

/** No message quotes the file's content. @throws ReeveError `invalid_argument` */
export function readKeyFile(path: string): ReadonlyMap<string, string> {
  if (typeof path !== 'string' || globalThis.process?.getBuiltinModule === undefined)
    throw invalidArgument(
      '`encryption.keyFile` must be a path, and requires Node.js. Otherwise use `encryption.keys`.',
    );
  let text: string;
  try {
    text = process.getBuiltinModule('node:fs').readFileSync(path, 'utf8');
  } catch (error) {
    const advice = 'Create it with "reeve encryption add-key".';
    throw invalidArgument(`Cannot read the key file: ${messageOf(error)}`, { advice });
  }
  const parsed = tryParse(text.replace(/^\uFEFF/, ''));
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed))
    throw invalidArgument(`The key file ${path} must be a JSON object of keys by id, such as {"k1": "BASE64"}.`);
  const keys = new Map(Object.entries(parsed));
  for (const [keyId, key] of keys) parseKey(requireKeyId(keyId, `Each name in the key file ${path}`), key);
  return keys;
}

function tryParse(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    return undefined;
  }
}

function parseKey(keyId: string, key: unknown): Uint8Array<ArrayBuffer> {
  if (ArrayBuffer.isView(key) && key.byteLength === KEY_BYTES)
    return new Uint8Array(new Uint8Array(key.buffer, key.byteOffset, KEY_BYTES));
  const text = typeof key === 'string' ? key.trim() : '';
  if (/^[A-Za-z0-9+/]{43}=$/.test(text)) return fromBase64(text);
  const problem = key === undefined ? 'is undefined' : `must be ${KEY_BYTES} bytes, or their base64`;
  const advice = 'Create a key with "openssl rand -base64 32".';
  throw invalidArgument(`The encryption key ${quoteValue(keyId)} ${problem}.`, { advice });
}

/** Not `Uint8Array.fromBase64`, which some edge runtimes lack. */
export function fromBase64(text: string): Uint8Array<ArrayBuffer> {
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = binary.charCodeAt(at);
  return bytes;
}
