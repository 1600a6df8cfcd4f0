import { randomBytes } from 'node:crypto';
import { codeOf, ignoreCodes, PROTOCOL } from '@reeve/base';
import type { Coordination, SessionKey } from '@reeve/client';
import type { RunOptionsByHandler, TakenTask } from '@reeve/execution/remote';
import { ReeveError } from '@reeve/sdk';
import { seal, unseal } from '@reeve/sdk/following';
import type { ChildPlacement } from '@reeve/sdk-core/in-handler';
import type { BlobReference } from '@reeve/tasks';
import { ApiError } from '../api/api-error.ts';
import type { StoredValue } from './worker-values.ts';

const KEY_BYTES = 32;
/** The holder of a lease of another protocol has to register again, which checks its protocol number. */
const LEASE_SCOPE = `protocol ${PROTOCOL}`;

/** State that the worker sends back with each poll, so that any console can serve it. */
export interface Lease {
  readonly workerId: string;
  readonly session: SessionKey;
  readonly leaseMs: number;
  /** The worker's tasks after the response that carried this lease. */
  readonly tasks: readonly TakenTask[];
  /** The stop requests in that response. */
  readonly stops: readonly string[];
  /** The slots that the worker has registered with. Its record also counts those that it lends. */
  readonly slots: number;
  /** The options of its handlers, which its record lacks. */
  readonly runOptions: RunOptionsByHandler;
  /** When a response last had `unstored` tasks, in epoch milliseconds. */
  readonly unstoredAt?: number | undefined;
  /** When the worker considers this lease expired, in epoch milliseconds. The lease of a registration has none. */
  readonly endsAt?: number;
}

/** A blob of one attempt: an input that its worker may download, or a value that its worker has uploaded. */
export interface ValueReference {
  readonly taskId: string;
  readonly fence: number;
  readonly of: 'payload' | 'saved' | 'upload';
  readonly blob: BlobReference;
}

type Attempt = Pick<ValueReference, 'taskId' | 'fence'>;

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

export function sealLease(key: Buffer, lease: Lease): string {
  return seal(key, lease, LEASE_SCOPE);
}

/** @throws ApiError `worker_gone` if no console of this namespace issued the lease */
export function openLease(key: Buffer, text: string): Lease {
  const lease = unseal<Lease>(key, text, LEASE_SCOPE);
  if (lease === undefined) throw workerGone('the lease was not issued by a console of this namespace');
  return lease;
}

/** Seals the references that one worker holds, so that it can neither read nor report the blobs of other tasks. */
export class ValueReferences {
  readonly #key: Buffer;
  readonly #scope: string;

  constructor(key: Buffer, workerId: string) {
    this.#key = key;
    this.#scope = `values of ${workerId}`;
  }

  seal(reference: ValueReference): string {
    return seal(this.#key, reference, this.#scope);
  }

  open(text: string): ValueReference | undefined {
    return unseal<ValueReference>(this.#key, text, this.#scope);
  }

  /** Names a child for the attempt that has submitted it. */
  sealChild({ taskId, fence }: Attempt, child: ChildPlacement): string {
    return seal(this.#key, child, `children of ${taskId} ${fence}`);
  }

  openChild({ taskId, fence }: Attempt, text: string): ChildPlacement | undefined {
    return unseal<ChildPlacement>(this.#key, text, `children of ${taskId} ${fence}`);
  }

  /** Resolves a reference that the worker reports for an attempt. */
  toStored(text: string, { taskId, fence }: Attempt): StoredValue {
    const found = this.open(text);
    if (found?.of === 'upload' && found.taskId === taskId && found.fence === fence)
      return { kind: 'blob', blob: found.blob };
    return { kind: 'refused', message: 'The worker reported a reference that is not from an upload of this attempt' };
  }
}

export function workerGone(reason: string): ApiError {
  const advice = 'Stop its running tasks, and register again with POST /workers.';
  return new ApiError({ code: 'worker_gone', advice }, `The worker is not registered: ${reason}`);
}

/** The poll was not processed, or only in part. It is safe to repeat. */
export function interrupted(cause?: unknown): ReeveError {
  const advice = 'Repeat the request.';
  const message = 'The worker session was interrupted: another console took it over, or no coordinator is reachable';
  return new ReeveError({ code: 'unreachable', advice }, message, { cause });
}
