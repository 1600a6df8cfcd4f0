import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { codeOf } from '@reeve/base';
import type { Coordination, SessionKey } from '@reeve/client';
import type { TakenTask } from '@reeve/execution/remote';
import { ApiError } from '../api/api-error.ts';

const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const CIPHER = 'aes-256-gcm';

/** What a worker gives back with each turn, so that no console needs to remember it. */
export interface Lease {
  readonly workerId: string;
  readonly session: SessionKey;
  readonly leaseMs: number;
  /** What the worker has, once it has taken the answer that this came with. */
  readonly tasks: readonly TakenTask[];
  /** What it was told to end by that answer, and why. */
  readonly stops: readonly string[];
}

/** The key that all consoles of a namespace seal leases with; made by the first that needs it. */
export async function leaseKey(client: Coordination, root: string): Promise<Buffer> {
  const path = `${root}/lease-key`;
  for (;;) {
    try {
      const { data } = await client.getData(path);
      if (data?.length === KEY_BYTES) return data;
      // Whoever takes it away ends the leases that there are.
      await client.delete(path);
    } catch (error) {
      if (codeOf(error) !== 'no_node') throw error;
    }
    await client.create(path, randomBytes(KEY_BYTES)).catch((error: unknown) => {
      if (codeOf(error) !== 'node_exists') throw error;
    });
  }
}

/** Makes a text of a lease that says nothing to anybody else. */
export function sealLease(key: Buffer, lease: Lease): string {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce);
  const sealed = Buffer.concat([cipher.update(JSON.stringify(lease)), cipher.final()]);
  return Buffer.concat([nonce, cipher.getAuthTag(), sealed]).toString('base64url');
}

/** @throws ApiError `worker_gone` for what no console of this namespace has sealed */
export function openLease(key: Buffer, text: string): Lease {
  const bytes = Buffer.from(text, 'base64url');
  const [nonce, tag] = [bytes.subarray(0, NONCE_BYTES), bytes.subarray(NONCE_BYTES, NONCE_BYTES + TAG_BYTES)];
  try {
    const decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES });
    decipher.setAuthTag(tag);
    const opened = [decipher.update(bytes.subarray(NONCE_BYTES + TAG_BYTES)), decipher.final()];
    return JSON.parse(Buffer.concat(opened).toString()) as Lease;
  } catch {
    throw workerGone('no console of this namespace has made this lease');
  }
}

export function workerGone(reason: string): ApiError {
  const advice = 'End what it runs, and register anew with POST /workers.';
  return new ApiError({ code: 'worker_gone', advice }, `the worker is gone: ${reason}`);
}
