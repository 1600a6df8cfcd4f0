/* Decrypts values, and whatever is encrypted in one of Reeve's records. It uses nothing of Node. */
import { describeEncrypted, type EncryptedValue, hasTextToken, isEncrypted, TEXT_TOKEN } from '@reeve/tasks/encrypted';
import { ReeveError } from '../reeve-error.ts';
import { quoteValue } from '../submit/argument-checks.ts';
import { getCipher, type Keys } from './keyring.ts';

/** In a log, the line break after a token is not part of the text. */
const LOG_TOKEN = new RegExp(`${TEXT_TOKEN.source}(\\n?)`, 'g');
/** What the cut in front of a log's tail has left of a token. */
const CUT_TOKEN = /^…[\w.:+/=-]*\]\n(?=\[reeve:encrypted:)/;
const REPEATED_DESCRIPTION = /(\[encrypted with key [\w.-]+\]\n?)\1+/g;
/** Stands for any field within the payload of a workflow. */
const DEFINITION = 'payload of a workflow';
/** The fields with the application's values. A string in one of them is data, even if it looks like a token. */
const VALUE_FIELDS: ReadonlySet<string> = new Set([
  'payload',
  'input',
  'result',
  'value',
  'published',
  'fields',
  DEFINITION,
]);

/** Returns the plaintext of the data, if it is known. */
type Open = (keyId: string, data: string, of: 'value' | 'text') => string | undefined;

/** Returns the stored form. @throws ReeveError `encryption_key_missing`, `decryption_failed` */
export async function decryptValue(keyring: Keys | undefined, value: unknown): Promise<unknown> {
  if (!isEncrypted(value)) return value;
  return JSON.parse(await decryptData(keyring, value));
}

/**
 * Decrypts the values and texts in a record, at any depth. A text that cannot be decrypted is replaced by the name of its
 * key. Such a value stays encrypted with `keep`, and rejects the call with `throw`.
 *
 * @throws ReeveError `encryption_key_missing`, `decryption_failed`
 */
export async function decryptRecord<T>(keyring: Keys | undefined, record: T, unreadable: 'keep' | 'throw'): Promise<T> {
  const opened = new Map<string, string>();
  const opening: Promise<unknown>[] = [];
  // Ciphers may be asynchronous, so a first pass only starts them.
  replaceAll(record, '', (key, value, of) => {
    const onError = (error: unknown) => (of === 'value' && unreadable === 'throw' ? Promise.reject(error) : undefined);
    opening.push(decryptData(keyring, { key, value }).then((text) => opened.set(`${key}:${value}`, text), onError));
    return undefined;
  });
  if (opening.length === 0) return record;
  await Promise.all(opening);
  return replaceAll(record, '', (key, value) => opened.get(`${key}:${value}`)) as T;
}

export function hasCiphertext(record: unknown): boolean {
  let isFound = false;
  replaceAll(record, '', () => {
    isFound = true;
    return undefined;
  });
  return isFound;
}

/** Decrypts a batch of a task's events. Plain chunks are the common case, and are not searched. */
export function decryptBatch<Event extends { readonly type: string }>(
  keyring: Keys | undefined,
  events: readonly Event[],
): readonly Event[] | Promise<readonly Event[]> {
  const isPlain = events.every((event) => event.type === 'chunk' && !isEncrypted(Reflect.get(event, 'value')));
  return isPlain ? events : decryptRecord(keyring, events, 'throw');
}

/** Returns the id of the key if the error says that this process lacks it, or has a wrong one. */
export function findUnusableKey(error: unknown): string | undefined {
  if (!(error instanceof ReeveError)) return undefined;
  const { code, encryptionKeyId } = error.facts;
  return code === 'encryption_key_missing' || code === 'decryption_failed' ? encryptionKeyId : undefined;
}

export function toDecryptionError(keyId: string): ReeveError {
  const advice = 'Check that every process has the same key under this id. Never give an id to another key.';
  const message = `The encryption key ${quoteValue(keyId)} does not decrypt a value that names it.`;
  return new ReeveError({ code: 'decryption_failed', encryptionKeyId: keyId, advice }, message);
}

async function decryptData(keyring: Keys | undefined, { key, value }: Omit<EncryptedValue, '$reeve'>): Promise<string> {
  const cipher = await getCipher(keyring, key);
  try {
    return await cipher.decrypt(value);
  } catch {
    throw toDecryptionError(key);
  }
}

/** @param field the name of the field that holds `part`, or of the value that it is in */
function replaceAll(part: unknown, field: string, open: Open): unknown {
  const isData = VALUE_FIELDS.has(field);
  if (typeof part === 'string') return isData || !hasTextToken(part) ? part : replaceTokens(part, field, open);
  if (typeof part !== 'object' || part === null) return part;
  if (isEncrypted(part)) {
    const json = open(part.key, part.value, 'value');
    return json === undefined ? part : JSON.parse(json);
  }
  // Only the payload of a workflow has encrypted values inside it.
  const inner = field === 'payload' && 'workflow' in part ? DEFINITION : field;
  if (isData && inner !== DEFINITION) return part;
  if (Array.isArray(part)) return part.map((item) => replaceAll(item, field, open));
  const prototype: unknown = Object.getPrototypeOf(part);
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null) return part;
  // The application names steps and hosts, and may call one "result".
  const isNamed = field === 'steps' || field === 'hosts';
  return Object.fromEntries(
    Object.entries(part).map(([name, one]) => [name, replaceAll(one, isData ? inner : isNamed ? '' : name, open)]),
  );
}

function replaceTokens(text: string, field: string, open: Open): string {
  const isLog = field === 'log';
  const replace = (_: string, keyId: string, data: string, lineEnd: string) => {
    const plain = open(keyId, data, 'text');
    return plain === undefined ? describeEncrypted(keyId) + lineEnd : isLog ? plain : plain + lineEnd;
  };
  // One text may consist of several tokens, but needs only one description.
  return (isLog ? text.replace(CUT_TOKEN, '…') : text).replace(LOG_TOKEN, replace).replace(REPEATED_DESCRIPTION, '$1');
}
