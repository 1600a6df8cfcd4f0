/* Encrypts the requests of `reeve/http` and `reeve/outbox`. It uses nothing of Node. */
import { ReeveError } from '../reeve-error.ts';
import { type Keyring, requireKeyId } from './keyring.ts';
import { encryptSignal } from './signals.ts';
import { encryptPayload, toCommandError } from './work.ts';

interface RequestFields {
  readonly handler?: unknown;
  readonly event?: unknown;
  readonly payload?: unknown;
  readonly signal?: { readonly payload?: unknown };
}

interface RequestKey {
  readonly keyring: Keyring | undefined;
  /** Default: that of the keyring. */
  readonly keyId: string | undefined;
  /** The id of the task, if the caller has chosen it and so may submit it again. */
  readonly scope: string | undefined;
}

/** Encrypts the payloads in the JSON of a task and its signal. @throws ReeveError `encryption_key_missing`, `invalid_task` */
export async function encryptRequest(
  json: string,
  { keyring, keyId = keyring?.defaultKeyId, scope }: RequestKey,
): Promise<string> {
  if (keyId === undefined) return json;
  requireKeyId(keyId, '`encryptionKeyId`', 'invalid_task');
  const fields = JSON.parse(json) as RequestFields;
  if ((fields.handler ?? fields.event) === undefined) throw toCommandError('A command');
  const payload = await encryptPayload(fields, { keyring, keyId, scope });
  const signal = fields.signal && {
    ...fields.signal,
    payload: await encryptSignal(keyring, keyId, fields.signal.payload),
  };
  return JSON.stringify({ ...fields, payload, signal, encryptionKeyId: keyId });
}

/**
 * Sends the JSON of a signal with the key of its task. The first try guesses that key. The console refuses a wrong guess,
 * and names the right one.
 */
export async function sendEncryptedSignal<T>(
  json: string,
  keyring: Keyring | undefined,
  send: (body: string) => Promise<T>,
): Promise<T> {
  if (keyring === undefined) return send(json);
  const fields = JSON.parse(json) as RequestFields;
  const sendWith = async (id: string | undefined) =>
    send(JSON.stringify({ ...fields, payload: await encryptSignal(keyring, id, fields.payload) }));
  return sendWith(keyring.defaultKeyId).catch((error: unknown) => {
    if (!(error instanceof ReeveError) || error.code !== 'encryption_key_mismatch') throw error;
    return sendWith(error.facts.encryptionKeyId);
  });
}
