import type { Clock } from '@reeve/base';
import type { ReplyOf } from '@reeve/wire';
import { type ClientError, clientError } from './client-error.ts';
import type { Coordination, TransactionPart } from './coordination.ts';
import type { Call, Request } from './request.ts';
import { ZNODE_HEAP_BYTES } from './server-limits.ts';
import { failedPart, findPartError, type WriteContext, wirePart } from './transaction.ts';
import type { GrowingPart, StorageUsage, WriteLimit, WriteRule } from './write-limit.ts';

export interface WriteGateOptions {
  readonly limit: WriteLimit;
  /** Its reads must pass the queued requests. */
  readonly reader: Pick<Coordination, 'multiRead' | 'chroot'>;
  readonly context: WriteContext;
  readonly clock: Clock;
  /** Called when the request that had to wait may be offered again. */
  readonly onReady: () => void;
}

/** Between two readings, a client takes at most one write, or the room that is left divided by this. */
const WRITERS_MAX = 256;
/** A write renews an older reading, without waiting for it. */
const RENEW_AFTER_MS = 1_000;
/** No write is refused because of an older reading. */
const REFUSE_WITHIN_MS = 100;

/** Applies a `WriteLimit` to the requests of a session, in the order in which they are sent (ADR 47). */
export class WriteGate {
  readonly #options: WriteGateOptions;
  #usage: StorageUsage | 'unread' | 'unlimited' = 'unread';
  #readAt = Number.NEGATIVE_INFINITY;
  /** The bytes sent that `#usage` does not include. */
  #sentBytes = 0;
  #isReading = false;
  #waiting: Request | undefined;

  constructor(options: WriteGateOptions) {
    this.#options = options;
  }

  /** Whether the server is known to protect itself. */
  get isUnlimited(): boolean {
    return this.#usage === 'unlimited';
  }

  /** Returns false if the request has to wait for a reading. Turns a write for which there is no room into a refusal. */
  admit(request: Request): boolean {
    const { parts } = request.call;
    if (parts === undefined || this.#usage === 'unlimited') return true;
    if (request === this.#waiting) return false;
    const bytes = parts.reduce((sum, part) => sum + measureGrowth(part), 0);
    if (bytes === 0) return true;
    const ageMs = this.#options.clock.now() - this.#readAt;
    const creditBytes = this.#findRoom(1) / WRITERS_MAX;
    const verdict = this.#sentBytes + bytes <= creditBytes ? 'send' : this.#judge(parts, { bytes, ageMs });
    if (typeof verdict === 'object') {
      request.replace(toRefusal(request.call, verdict, this.#options.context));
      return true;
    }
    const isRunningLow = creditBytes > 0 && this.#sentBytes > creditBytes / 2;
    if (verdict === 'wait') this.#waiting = request;
    else this.#sentBytes += bytes;
    if (verdict === 'wait' || isRunningLow || ageMs > RENEW_AFTER_MS) this.#readSoon();
    return verdict === 'send';
  }

  #judge(
    parts: readonly TransactionPart[],
    { bytes, ageMs }: { readonly bytes: number; readonly ageMs: number },
  ): 'send' | 'wait' | Refusal {
    for (const [at, part] of parts.entries()) {
      const rule = isGrowing(part) ? this.#options.limit.classify(part) : undefined;
      if (rule === undefined) continue;
      const roomBytes = this.#findRoom(rule.ceiling);
      if (roomBytes <= 0) return ageMs <= REFUSE_WITHIN_MS ? { parts: parts.slice(0, at + 1), rule } : 'wait';
      if (this.#sentBytes > 0 && this.#sentBytes + bytes > roomBytes / WRITERS_MAX) return 'wait';
    }
    return 'send';
  }

  #findRoom(ceiling: number): number {
    return typeof this.#usage === 'string' ? 0 : ceiling * this.#usage.capacityBytes - this.#usage.usedBytes;
  }

  /** The reading joins the queue that the caller of `admit` is taking requests from. */
  #readSoon(): void {
    if (!this.#isReading) queueMicrotask(() => void this.#read());
    this.#isReading = true;
  }

  async #read(): Promise<void> {
    const { limit, reader, clock, onReady } = this.#options;
    const includedBytes = this.#sentBytes;
    try {
      this.#usage = (await limit.readUsage(reader)) ?? 'unlimited';
      this.#readAt = clock.now();
      this.#sentBytes -= includedBytes;
    } catch (error) {
      this.#waiting?.fail((error as ClientError).code, 'cannot read how full the server is');
    }
    this.#isReading = false;
    this.#waiting = undefined;
    onReady();
  }
}

function isGrowing(part: TransactionPart): part is GrowingPart {
  return part.op === 'create' || part.op === 'setData';
}

function measureGrowth(part: TransactionPart): number {
  return isGrowing(part) ? (part.data?.length ?? 0) + (part.op === 'create' ? ZNODE_HEAP_BYTES : 0) : 0;
}

interface Refusal {
  /** The operations up to the refused one. */
  readonly parts: readonly TransactionPart[];
  readonly rule: WriteRule;
}

/**
 * A write that repeats an earlier one must still fail with `node_exists`, and a fenced one with its own error. So the
 * server tries the operations without their data, followed by two checks of which one is bound to fail.
 */
function toRefusal(call: Call<unknown>, { parts, rule }: Refusal, context: WriteContext): Call<never> {
  const checks = [0, 1].map((version): TransactionPart => ({ op: 'check', path: '/', version }));
  const tried = [...parts.map((part) => (isGrowing(part) ? { ...part, data: null } : part)), ...checks];
  const finish = (results: ReplyOf<'multi'>): never => {
    const found = failedPart(results);
    const at = found >= 0 && found < parts.length ? found : undefined;
    const code = at === undefined ? rule.code : findPartError(results, at);
    const index = at ?? parts.length - 1;
    const { op, path } = parts[index] as TransactionPart;
    const place = call.op === 'multi' ? { op: `multi ${op}`, failedPart: index } : { op: call.op };
    throw clientError({ code, outcome: 'failed', path, ...place });
  };
  return { op: 'multi', body: tried.map((part) => wirePart(part, context)), path: call.path, finish };
}
