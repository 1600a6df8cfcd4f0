/* How encrypted values and texts look to a process without keys. */

/** Stands for a whole value. `value` is the nonce, the AES-256-GCM ciphertext of its JSON and the tag, in base64. */
export interface EncryptedValue {
  readonly $reeve: 'encrypted';
  readonly key: string;
  readonly value: string;
  /** A fingerprint of the key, by which a process without keys notices a wrong key under the right id. */
  readonly check?: string;
}

/** The format of a key id, for messages. */
export const KEY_ID_RULE = '1 to 64 letters, digits, ".", "_" or "-", starting with a letter or digit';

/** An encrypted piece of a text, with its key id and data. Reeve may put its own words around it. */
export const TEXT_TOKEN = /\[reeve:encrypted:([\w.-]{1,64}):([A-Za-z0-9+/=]+)\]/g;

const TOKEN_START = '[reeve:encrypted:';

export function isKeyId(id: unknown): id is string {
  return typeof id === 'string' && /^[A-Za-z0-9][\w.-]{0,63}$/.test(id);
}

export function isEncrypted(value: unknown): value is EncryptedValue {
  return typeof value === 'object' && value !== null && (value as EncryptedValue).$reeve === 'encrypted';
}

export function toEncryptedValue(
  { keyId, check }: { readonly keyId: string; readonly check: string },
  value: string,
): EncryptedValue {
  return { $reeve: 'encrypted', key: keyId, value, check };
}

/** Whether a value names the key of a task, but was encrypted with other bytes. */
export function hasWrongKey(
  { key, check }: { readonly key: string; readonly check?: string | undefined },
  task: { readonly encryptionKeyId?: string | undefined; readonly encryptionKeyCheck?: string | undefined },
): boolean {
  const { encryptionKeyId, encryptionKeyCheck = check } = task;
  return key === encryptionKeyId && check !== undefined && check !== encryptionKeyCheck;
}

export function toTextToken(keyId: string, data: string): string {
  return `${TOKEN_START}${keyId}:${data}]`;
}

export function hasTextToken(text: string): boolean {
  return text.includes(TOKEN_START);
}

/** What readers see of a value or text whose key they lack. */
export function describeEncrypted(keyId: string): string {
  return `[encrypted with key ${keyId}]`;
}

/** Whether a text has such a description. Two texts that have one may look equal and differ. */
export function hasEncryptedPart(text: string): boolean {
  return /\[encrypted with key [\w.-]+\]/.test(text);
}

/** Replaces each run of tokens with one word, which is the same for all keys, so that equal errors form one group. */
export function hideTextTokens(text: string): string {
  return hasTextToken(text) ? text.replace(new RegExp(`(?:${TEXT_TOKEN.source})+`, 'g'), '[encrypted]') : text;
}

/** Like `text.slice(0, length)`, but completes the token in which the cut falls, because a part cannot be decrypted. */
export function cutText(text: string, length: number): string {
  if (text.length <= length) return text;
  const start = text.lastIndexOf(TOKEN_START, length - 1);
  const [token] = start === -1 ? [] : (new RegExp(TEXT_TOKEN.source, 'y').exec(text.slice(start)) ?? []);
  return text.slice(0, token === undefined ? length : Math.max(length, start + token.length));
}
