/* Encrypts the specs that a connection writes, and decrypts what it reads. */

import { ignoreCodes } from '@reeve/base';
import { isWorkflow, readInput, type TaskSpec, type TaskStatus } from '@reeve/tasks';
import { isEncrypted } from '@reeve/tasks/encrypted';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { FollowedEvent } from '../streams/stream-types.ts';
import { decryptBatch, decryptRecord, decryptValue } from './decrypt.ts';
import { toMissingKeyError } from './keyring.ts';
import type { NodeKeyring } from './node-cipher.ts';
import { encryptPayload, findKeyCheck, requireSameKey, toCommandError } from './work.ts';

type Encryptable = Pick<TaskSpec, 'work' | 'encryptionKeyId'>;

/** Whether `encryptSpec` has to see the spec. */
export function needsEncryption(keyring: NodeKeyring | undefined, spec: Encryptable): boolean {
  return (spec.encryptionKeyId ?? keyring?.defaultKeyId) !== undefined || isEncrypted(readInput(spec.work));
}

/**
 * Gives a spec the default key if it has none, and encrypts its payload. Returns no promise if the key is at hand.
 *
 * @throws ReeveError `encryption_key_missing`, `invalid_task`
 */
export function encryptSpec<Spec extends Encryptable>(
  keyring: NodeKeyring | undefined,
  spec: Spec,
  scope: string | undefined,
): Spec | Promise<Spec> {
  const { work, encryptionKeyId: keyId = keyring?.defaultKeyId } = spec;
  const input = readInput(work);
  if (isEncrypted(input)) requireSameKey(input.key, keyId);
  if (keyId === undefined) return spec;
  if (work.kind === 'command') throw toCommandError('A command');
  // Only the rerun of an archived task has a blob by now. Its payload stays as it was stored.
  if (work.payloadBlob !== undefined) return spec;
  const toSpec = (payload: unknown, check: string | undefined): Spec =>
    Object.assign(
      {},
      spec,
      { work: { kind: 'handler', handler: work.handler, payload }, encryptionKeyId: keyId },
      check !== undefined && { encryptionKeyCheck: check },
    );
  const cipher = isEncrypted(input) || isWorkflow(spec) ? undefined : keyring?.peek(keyId);
  if (cipher !== undefined) return toSpec(cipher.encryptValue(input, scope), cipher.check);
  const findOwnCheck = async () => (await keyring?.get(keyId).catch(ignoreCodes('encryption_key_missing')))?.check;
  return encryptPayload(work, { keyring, keyId, scope }).then(async (payload) =>
    toSpec(payload, findKeyCheck({ ...work, payload }) ?? (isWorkflow(spec) ? await findOwnCheck() : undefined)),
  );
}

/** For a report, which has to show a task whose key is missing too. */
export function decryptReport<T>({ decrypts, keyring }: ReconnectingClient, report: T): T | Promise<T> {
  return decrypts ? decryptRecord(keyring, report, 'keep') : report;
}

/** @throws ReeveError `encryption_key_missing`, `decryption_failed` */
export function decryptStored({ decrypts, keyring }: ReconnectingClient, value: unknown): unknown {
  return decrypts ? decryptValue(keyring, value) : value;
}

/** Returns no promise for a plain success. @throws ReeveError `encryption_key_missing`, `decryption_failed` */
export function decryptStatus(connection: ReconnectingClient, status: TaskStatus): TaskStatus | Promise<TaskStatus> {
  if (!connection.decrypts) return status;
  const { keyring } = connection;
  const { result } = status;
  const hasText = (status.error ?? status.log ?? status.history) !== undefined;
  if (!isEncrypted(result)) return hasText ? decryptRecord(keyring, status, 'throw') : status;
  if (keyring === undefined) throw toMissingKeyError(result.key);
  const cipher = hasText ? undefined : keyring.peek(result.key);
  return cipher === undefined
    ? decryptRecord(keyring, status, 'throw')
    : { ...status, result: cipher.decryptValue(result) };
}

/** @throws ReeveError `encryption_key_missing`, `decryption_failed` */
export async function* decryptEvents(
  { decrypts, keyring }: ReconnectingClient,
  batches: AsyncGenerator<readonly FollowedEvent[], void>,
): AsyncGenerator<readonly FollowedEvent[], void> {
  for await (const batch of batches) yield decrypts ? await decryptBatch(keyring, batch) : batch;
}
