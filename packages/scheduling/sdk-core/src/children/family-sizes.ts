import { formatMebibytes } from '@reeve/base';
import { readCapacity } from '@reeve/task-store';
import { estimateJsonSize, RECORD_BYTES_MAX } from '@reeve/tasks';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { ReeveError } from '../reeve-error.ts';

/** The memory of a finished task in a coordinator, without its payload and result. */
export const TASK_OVERHEAD_BYTES = 500;
/** Retained tasks take part of the capacity, so a family that is stuck may be smaller than the whole of it. */
const CAPACITY_SHARE_MAX = 0.75;
/** The unit of the time for which a smaller family waits. It is about the time that a refused submit takes. */
const PATIENCE_MS = 30_000;
const MEASURED_BYTES_MAX = 4 * RECORD_BYTES_MAX;

/**
 * Estimates how much memory the children of each attempt take in a coordinator. They are kept until their parent
 * finishes, so parents whose children fill the coordinator would wait for room for ever. The larger a family is, the
 * sooner its parent gives up, which makes room for the others. An attempt is identified by its abort signal.
 */
export class FamilySizes {
  readonly #connection: ReconnectingClient;
  readonly #root: string;
  readonly #bytes = new WeakMap<AbortSignal, number>();
  /** The attempts that have been refused since their last progress. `jitter` keeps equal ones from giving up together. */
  readonly #stalls = new WeakMap<AbortSignal, { readonly since: number; readonly jitter: number }>();

  constructor(connection: ReconnectingClient, root: string) {
    this.#connection = connection;
    this.#root = root;
  }

  /** Counts a payload or a result, unless it is so large that it goes to the blob store. */
  add(attempt: AbortSignal, value: unknown, overheadBytes = 0): void {
    this.#bytes.set(attempt, (this.#bytes.get(attempt) ?? 0) + measureInline(value) + overheadBytes);
  }

  /** Call it when a child of the attempt was submitted or has finished. */
  noteProgress(attempt: AbortSignal): void {
    this.#stalls.delete(attempt);
  }

  /** @throws ReeveError `coordinator_full`, without `retryAfterMs`, if the attempt has waited long enough for its size */
  async requireFit(attempt: AbortSignal): Promise<void> {
    const { capacityBytes } = await this.#connection.run(
      (client, request) => readCapacity(client, this.#root, request),
      { signal: attempt },
    );
    const bytes = this.#bytes.get(attempt) ?? 0;
    const stall = this.#stalls.get(attempt) ?? { since: performance.now(), jitter: 1 + Math.random() };
    this.#stalls.set(attempt, stall);
    const patienceMs = PATIENCE_MS * (((capacityBytes * CAPACITY_SHARE_MAX) / bytes) ** 2 - 1);
    if (performance.now() - stall.since < patienceMs * stall.jitter) return;
    const advice = 'Pass references instead of large payloads and results, or give the coordinators more memory.';
    const message =
      `The coordinator is full, and the children of this task need about ${formatMebibytes(bytes)} ` +
      `of its capacity of ${formatMebibytes(capacityBytes)}. They are kept until the task finishes.`;
    throw new ReeveError({ code: 'coordinator_full', advice }, message);
  }
}

/**
 * Returns 0 for a value that no record can hold. The estimate may be off by a factor, so it only spares the smallest and
 * the largest values from being serialized.
 */
function measureInline(value: unknown): number {
  const estimate = estimateJsonSize(value, MEASURED_BYTES_MAX);
  if (estimate <= TASK_OVERHEAD_BYTES) return estimate;
  if (estimate > MEASURED_BYTES_MAX) return 0;
  const bytes = Buffer.byteLength(typeof value === 'string' ? value : (JSON.stringify(value) ?? ''));
  return bytes > RECORD_BYTES_MAX ? 0 : bytes;
}
