import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { decryptRecord, decryptValue } from '@reeve/sdk-core/encryption/decrypt';
import type { EncryptionOptions, Keyring } from '@reeve/sdk-core/encryption/keyring';
import { NodeCipher, openKeyring } from '@reeve/sdk-core/encryption/node-cipher';
import { openWebKeyring } from '@reeve/sdk-core/encryption/web-cipher';
import { decryptPayload, encryptCorrection, encryptPayload } from '@reeve/sdk-core/encryption/work';
import { outboxRow, signalRow } from '@reeve/sdk-core/outbox/rows';
import { newTaskId } from '@reeve/sdk-core/submit/task-id';
import { cutText, type EncryptedValue, hideTextTokens } from '@reeve/tasks/encrypted';
import { temporaryDirectory } from '@reeve/testkit';
import * as fc from 'fast-check';

interface Vectors {
  readonly keys: Readonly<Record<string, string>>;
  readonly checks: Readonly<Record<string, string>>;
  readonly values: { name: string; json: string; scope?: string; encrypted: EncryptedValue }[];
  readonly undecryptable: { name: string; encrypted: EncryptedValue }[];
  readonly texts: { name: string; encrypted: string; text: string }[];
  readonly logs: { name: string; encrypted: string; text: string }[];
}

const vectors: Vectors = JSON.parse(
  readFileSync(new URL('../../../../../test/vectors/encryption.json', import.meta.url), 'utf8'),
);
const { keys } = vectors;
const keyId = 'k-2027';
const keyring = openKeyring({ keys }) as Keyring;
const cipher = new NodeCipher(keyId, Buffer.from(keys[keyId] as string, 'base64'));
const newKey = () => randomBytes(32).toString('base64');

afterEach(() => void jest.restoreAllMocks());

describe.each([
  ['Node', keyring],
  ['Web Crypto', openWebKeyring({ keys }) as Keyring],
])('the cipher of %s', (_, own) => {
  test.each(vectors.values)('agrees with the vector for $name', async ({ json, scope, encrypted }) => {
    expect(await decryptValue(own, encrypted)).toEqual(JSON.parse(json));
    const data = await (await own.get(encrypted.key)).encrypt(json, scope);
    expect(data === encrypted.value).toBe(scope !== undefined);
  });

  test.each(Object.entries(vectors.checks))('agrees with the fingerprint of %s', async (id, check) => {
    expect((await own.get(id)).check).toBe(check);
  });

  test.each(vectors.undecryptable)('refuses $name', async ({ encrypted }) => {
    await expect(decryptValue(own, encrypted)).rejects.toMatchObject({ code: 'decryption_failed' });
  });

  test('reads the vectors for texts and logs', async () => {
    for (const { encrypted, text } of vectors.texts)
      expect(await decryptRecord(own, { message: encrypted }, 'throw')).toEqual({ message: text });
    for (const { encrypted, text } of vectors.logs)
      expect(await decryptRecord(own, { log: encrypted }, 'throw')).toEqual({ log: text });
  });

  test('encrypts a large text for the other cipher, and never repeats a nonce', async () => {
    const mine = await own.get(keyId);
    const text = '\uFEFFä😀'.repeat(10_000);
    expect(cipher.decrypt(await mine.encrypt(text))).toBe(text);
    expect(await mine.decrypt(cipher.encrypt(text))).toBe(text);
    const all = await Promise.all(Array.from({ length: 600 }, () => mine.encrypt('')));
    expect(new Set(all.map((data) => data.slice(0, 16))).size).toBe(600);
  });
});

describe('encrypted texts', () => {
  const texts = fc
    .array(fc.oneof(fc.string({ unit: 'binary', maxLength: 300, size: 'max' }), fc.constantFrom('\n', '\r\n', '$&')))
    .map((parts) => parts.join(''));

  test('arrive unchanged as a message and as a log, whose lines fit into its shortest tail', () =>
    fc.assert(
      fc.asyncProperty(texts, async (text) => {
        const log = cipher.encryptLog(text);
        expect(await decryptRecord(keyring, { message: cipher.encryptText(text), log }, 'throw')).toEqual({
          message: text,
          log: text,
        });
        expect(log.split('\n').every((line) => line.length < 1_000)).toBe(true);
      }),
    ));

  test('cutText() keeps the start readable wherever it cuts', async () => {
    const message = `Failed: ${cipher.encryptText('x'.repeat(300))}`;
    const cuts = Array.from({ length: message.length - 8 }, (_, at) => ({ message: cutText(message, at + 9) }));
    const lengths = (await decryptRecord(keyring, cuts, 'throw')).map((one) => one.message.length);
    expect(new Set(lengths)).toEqual(new Set([108, 308]));
    expect(hideTextTokens(message)).toBe('Failed: [encrypted]');
  });

  test('decryptRecord() drops the token that a tail has cut, and leaves data that looks like a token', async () => {
    const token = cipher.encryptText('a');
    const record = {
      log: `…${cipher.encryptLog('one\ntwo\n').slice(9)}`,
      result: { token },
      steps: { result: { message: token } },
    };
    expect(await decryptRecord(keyring, record, 'throw')).toEqual({
      log: '…two\n',
      result: { token },
      steps: { result: { message: 'a' } },
    });
  });
});

describe('a keyring', () => {
  test('sees a key that is added to its file, or deleted from it', async () => {
    const keyFile = join(temporaryDirectory(), 'keys.json');
    writeFileSync(keyFile, `\uFEFF${JSON.stringify({ old: newKey() })}\r\n`);
    const own = openKeyring({ keyFile }) as Keyring;
    await own.get('old');
    await expect(own.get('new')).rejects.toMatchObject({ code: 'encryption_key_missing' });
    writeFileSync(keyFile, JSON.stringify({ new: newKey() }));
    jest.spyOn(performance, 'now').mockReturnValue(performance.now() + 10_000);
    await own.get('new');
    expect(own.peek('old')).toBeUndefined();
    await expect(own.get('old')).rejects.toMatchObject({ code: 'encryption_key_missing' });
  });

  test('asks a function once for concurrent calls, never for an invalid id, and takes its error as a missing key', async () => {
    const find = jest.fn(async (id: string) => (id === 'a' ? randomBytes(32) : Promise.reject(new Error('sealed'))));
    const own = openKeyring({ keys: find }) as Keyring;
    await Promise.all([own.get('a'), own.get('a')]);
    await expect(own.get('../a')).rejects.toMatchObject({ code: 'encryption_key_missing' });
    expect(find).toHaveBeenCalledTimes(1);
    await expect(own.get('b')).rejects.toMatchObject({
      code: 'encryption_key_missing',
      message: expect.stringContaining('sealed'),
    });
  });

  const key = newKey();
  test.each<[string, unknown]>([
    ['a key in place of the options', key],
    ['a key in place of the keys', { keys: key }],
    ['a key in place of its id', { keys: { a: key }, keyId: key }],
    ['swapped names and keys', { keys: { [key]: 'a' } }],
    ['a short key', { keys: { a: key.slice(4) } }],
    ['a variable that is not set', { keys: { a: undefined } }],
    ['no keys', { keyId: 'a' }],
    ['a missing file', { keyFile: '/no/such/file' }],
  ])('refuses %s, and quotes no key', (_, options) => {
    const refusal = { code: 'invalid_argument', message: expect.not.stringContaining(key.slice(4, 20)) };
    expect(() => openKeyring(options as EncryptionOptions)).toThrow(expect.objectContaining(refusal));
  });
});

describe('the payload of a workflow', () => {
  const handler = 'workflow:pay';
  const key = { keyring, keyId, scope: undefined };
  const nested = {
    workflow: { steps: { a: { task: { handler: 'h', payload: 'secret' } } } },
    input: ['secret', { $from: 'input' }],
  };
  const workflow = {
    steps: {
      one: { task: { handler: 'h', payload: { card: 'secret', id: { $from: 'input.id', default: 'secret' } } } },
      two: { task: { handler: 'h' }, each: ['secret'], when: { not: { value: { $from: 'one' }, equals: 'secret' } } },
      three: { task: { handler: 'workflow:inner', payload: nested } },
    },
    result: { note: 'secret' },
  };

  test('keeps its steps and references, and no literal', async () => {
    const payload = await encryptPayload({ handler, payload: { workflow, input: 'secret' } }, key);
    expect(JSON.stringify(payload)).not.toContain('secret');
    expect(payload).toMatchObject({
      workflow: { steps: { one: { task: { payload: { id: { $from: 'input.id' } } } } } },
    });
    expect(await decryptPayload(keyring, { payload })).toEqual({ workflow, input: 'secret' });
  });

  test('keeps the ciphertext of the steps that a correction has not changed', async () => {
    const payload = (await encryptPayload({ handler, payload: { workflow } }, key)) as { workflow: typeof workflow };
    const corrected = await encryptCorrection({ ...workflow, result: { note: 'secret 2' } }, { handler, payload }, key);
    expect(corrected.steps).toEqual(payload.workflow.steps);
    expect(await decryptValue(keyring, corrected.result)).toEqual({ note: 'secret 2' });
  });

  test('cannot have a command', async () => {
    const payload = { workflow: { steps: { a: { task: { argv: ['echo'] } } } } };
    await expect(encryptPayload({ handler, payload }, key)).rejects.toMatchObject({ code: 'invalid_task' });
  });
});

test('outbox rows hold no plaintext, and a repeated row with an id is equal', async () => {
  const encryption = { keys, keyId };
  const options = { encryption, id: newTaskId(), unique: 'a', signal: { name: 'go', payload: 'secret' } };
  const [row, signal] = await Promise.all([
    outboxRow('pay', 'secret', options),
    signalRow(options.id, 'go', 'secret', { encryption }),
  ]);
  expect(row.request + signal.request).not.toContain('secret');
  const stored = JSON.parse(row.request);
  expect(await decryptRecord(keyring, stored, 'throw')).toMatchObject({
    encryptionKeyId: keyId,
    payload: 'secret',
    signal: { payload: 'secret' },
  });
  expect(JSON.parse((await outboxRow('pay', 'secret', options)).request).payload).toEqual(stored.payload);
  await expect(outboxRow('pay', 'secret', { encryptionKeyId: keyId })).rejects.toMatchObject({
    code: 'encryption_key_missing',
  });
});
