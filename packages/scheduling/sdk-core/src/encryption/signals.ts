import type { TaskId } from '@reeve/tasks';
import { isEncrypted, toEncryptedValue } from '@reeve/tasks/encrypted';
import { ReeveError } from '../reeve-error.ts';
import { quoteValue } from '../submit/argument-checks.ts';
import { getCipher, type Keyring } from './keyring.ts';

/** Encrypts the stored form of a signal's payload, unless its sender has. @throws ReeveError `encryption_key_missing` */
export async function encryptSignal(
  keyring: Keyring | undefined,
  keyId: string | undefined,
  payload: unknown,
): Promise<unknown> {
  if (keyId === undefined || payload === undefined || isEncrypted(payload)) return payload;
  const cipher = await getCipher(keyring, keyId);
  return toEncryptedValue(cipher, await cipher.encrypt(JSON.stringify(payload)));
}

export function toWrongKeyError(taskId: TaskId, keyId: string): ReeveError {
  const message = `The signal is encrypted with another key than task ${taskId}, although both have the id ${quoteValue(keyId)}.`;
  const advice = 'Give the sender the key with which the task was submitted. Never give an id to another key.';
  return new ReeveError({ code: 'decryption_failed', taskId, encryptionKeyId: keyId, advice }, message);
}

export function toKeyMismatchError(taskId: TaskId, keyId: string | undefined): ReeveError {
  const code = 'encryption_key_mismatch';
  if (keyId === undefined)
    return new ReeveError(
      { code, taskId },
      `Task ${taskId} is not encrypted, so the payload of its signal must not be.`,
    );
  const message = `Task ${taskId} accepts only a signal whose payload is encrypted with the key ${quoteValue(keyId)}.`;
  const advice = 'Send it from a client that has this key. For a submit with a signal, also set `encryptionKeyId`.';
  return new ReeveError({ code, taskId, encryptionKeyId: keyId, advice }, message);
}
