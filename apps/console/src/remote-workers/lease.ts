import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { codeOf, ignoreCodes } from '@reeve/base';
import type { Coordination, SessionKey } from '@reeve/client';
import type { TakenTask } from '@reeve/execution/remote';
import { ApiError } from '../api/api-error.ts';

const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const CIPHER = 'aes-256-gcm';

/** State that the worker sends back with each poll, so that any console can serve it. */
export interface Lease {
  readonly workerId: string;
  readonly session: SessionKey;
  readonly leaseMs: number;
  /** The worker's tasks after the response that carried this lease. */
  readonly tasks: readonly TakenTask[];
  /** The stop requests in that response. */
  readonly stops: readonly string[];
}

/** The key with which all consoles of a namespace encrypt leases. The first console that needs it creates it. */
export async function leaseKey(client: Coordination, root: string): Promise<Buffer> {
  const path = `${root}/lease-key`;
  for (;;) {
    try {
      const { data } = await client.getData(path);
      if (data?.length === KEY_BYTES) return data;
      // Replacing the key invalidates all leases.
      await client.delete(path);
    } catch (error) {
      if (codeOf(error) !== 'no_node') throw error;
    }
    await client.create(path, randomBytes(KEY_BYTES)).catch(ignoreCodes('node_exists'));
  }
}

/** Encrypts and authenticates a lease. */
export function sealLease(key: Buffer, lease: Lease): string {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce);
  const sealed = Buffer.concat([cipher.update(JSON.stringify(lease)), cipher.final()]);
  return Buffer.concat([nonce, cipher.getAuthTag(), sealed]).toString('base64url');
}

/** @throws ApiError `worker_gone` if no console of this namespace issued the lease */
export function openLease(key: Buffer, text: string): Lease {
  const bytes = Buffer.from(text, 'base64url');
  const [nonce, tag] = [bytes.subarray(0, NONCE_BYTES), bytes.subarray(NONCE_BYTES, NONCE_BYTES + TAG_BYTES)];
  try {
    const decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES });
    decipher.setAuthTag(tag);
    const opened = [decipher.update(bytes.subarray(NONCE_BYTES + TAG_BYTES)), decipher.final()];
    return JSON.parse(Buffer.concat(opened).toString()) as Lease;
  } catch {
    throw workerGone('the lease was not issued by a console of this namespace');
  }
}

export function workerGone(reason: string): ApiError {
  const advice = 'Stop its running tasks, and register again with POST /workers.';
  return new ApiError({ code: 'worker_gone', advice }, `The worker is not registered: ${reason}`);
}
