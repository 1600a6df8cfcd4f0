import type { WritePriority } from '@reeve/base/write-priority';
import type { ErrorName } from '@reeve/wire';
import { ZNODE_OVERHEAD_BYTES } from '../store/znode-store.ts';
import type { Tree } from '../tree.ts';
import type { Txn } from '../txn.ts';
import type { ClassifyWrite, GrowingWrite } from './write-class.ts';

/** What a member has measured about its own machine. */
export interface Resources {
  /** The `memoryBytes` of the tree at which the member starts to refuse writes. */
  readonly capacityBytes: number;
  /** The usage of its scarcest other resource, such as the disk. At 1, it starts to refuse writes. */
  readonly usage: number;
}

/** The last known capacity of a member. Members pass these on, so that a new leader knows those of absent members. */
interface MemberCapacity {
  readonly member: number;
  readonly capacityBytes: number;
}

/**
 * An owner may hold this many times the room that is left below a ceiling. So a single owner stops at 4/5 of the
 * ceiling, and each further one leaves a fifth of the room that it found.
 */
const ROOM_FACTOR = 4;

/** The usage at which a priority is refused for every owner. Clients retry after `throttled_op`. */
const RULES: Readonly<Record<WritePriority, { readonly ceiling: number; readonly error: ErrorName }>> = {
  new: { ceiling: 1.25, error: 'quota_exceeded' },
  detail: { ceiling: 1.25, error: 'throttled_op' },
  preferred: { ceiling: 1.4, error: 'quota_exceeded' },
  follow_up: { ceiling: 1.4, error: 'throttled_op' },
  result: { ceiling: 1.6, error: 'throttled_op' },
  progress: { ceiling: 1.7, error: 'throttled_op' },
};

/** A member that is down must not stop the others with its full disk. Its capacity counts on: it has to restart. */
const USAGE_VALID_MS = 10_000;
/** Outstanding writes are tracked in groups of at least this size. */
const GROUP_BYTES_MIN = 16 * 1024;

/** Decides which writes to refuse as memory or disk run out (docs/internals/adr/0047). */
export class Pressure {
  /** Number of writes refused since startup. */
  refusals = 0;
  readonly #tree: Tree;
  readonly #classify: ClassifyWrite | undefined;
  #own: Resources | undefined;
  readonly #others = new Map<number, Resources & { readonly atMs: number }>();
  /** The smallest capacity and the highest usage among this member and the others. */
  #capacityBytes = Number.POSITIVE_INFINITY;
  #usage = 0;
  #nowMs = 0;
  /** The growth that is proposed but not applied, oldest first. */
  readonly #groups: { zxid: number; bytes: number }[] = [];
  #outstandingBytes = 0;

  /** @param classify without it, no write is refused */
  constructor(tree: Tree, classify: ClassifyWrite | undefined) {
    this.#tree = tree;
    this.#classify = classify;
  }

  /** Undefined before the first measurement. */
  get own(): Resources | undefined {
    return this.#own;
  }

  /** The capacity of the smallest member. Infinite before the first measurement. */
  get capacityBytes(): number {
    return this.#capacityBytes;
  }

  measured(resources: Resources): void {
    this.#own = resources;
    this.#combine();
  }

  /** Takes the measurements of another member into account. */
  reported(member: number, resources: Resources): void {
    this.#others.set(member, { ...resources, atMs: this.#nowMs });
    this.#combine();
  }

  /** The capacities of the other members. */
  get others(): readonly MemberCapacity[] {
    return Array.from(this.#others, ([member, { capacityBytes }]) => ({ member, capacityBytes }));
  }

  /** Drops the reports of former members. */
  keepMembers(members: readonly number[]): void {
    for (const member of this.#others.keys()) if (!members.includes(member)) this.#others.delete(member);
    this.#combine();
  }

  /** @param nowMs the time on a monotonic clock */
  tick(nowMs: number): void {
    this.#nowMs = nowMs;
    this.#combine();
    this.#tree.compact(this.#capacityBytes);
  }

  /** Whether any write can be refused. */
  get isHigh(): boolean {
    return this.#usage >= 1 || this.#tree.memoryBytes + this.#outstandingBytes >= this.#capacityBytes;
  }

  /** Returns the error to refuse a write with, if any. */
  check(write: GrowingWrite): ErrorName | undefined {
    const tree = this.#tree;
    if (write.kind === 'set_data' && (write.data?.length ?? 0) <= (tree.get(write.path)?.dataLength ?? 0)) return;
    const found = this.#classify?.(write, (path) => tree.get(path)?.footprint);
    if (found === undefined) return undefined;
    const outstanding = this.#outstandingBytes;
    const usage = Math.max(this.#usage, (tree.memoryBytes + outstanding) / this.#capacityBytes);
    const share = (found.ownerBytes + outstanding) / (tree.footprint + outstanding);
    const { ceiling, error } = RULES[found.priority];
    if (usage * share < ROOM_FACTOR * (ceiling - usage)) return undefined;
    this.refusals += 1;
    return error;
  }

  /** Counts a transaction's new znodes until it is applied, so that a pipelined flood cannot overshoot. */
  proposed(zxid: number, txn: Txn): void {
    const bytes = createdBytes(txn);
    if (bytes === 0) return;
    this.#outstandingBytes += bytes;
    const last = this.#groups[this.#groups.length - 1];
    if (last === undefined || last.bytes >= GROUP_BYTES_MIN) return void this.#groups.push({ zxid, bytes });
    last.zxid = zxid;
    last.bytes += bytes;
  }

  /** Records that no transaction up to `zxid` is outstanding. */
  applied(zxid: number): void {
    for (let first = this.#groups[0]; first !== undefined && first.zxid <= zxid; first = this.#groups[0]) {
      this.#outstandingBytes -= first.bytes;
      this.#groups.shift();
    }
  }

  #combine(): void {
    this.#capacityBytes = this.#own?.capacityBytes ?? Number.POSITIVE_INFINITY;
    this.#usage = this.#own?.usage ?? 0;
    for (const { capacityBytes, usage, atMs } of this.#others.values()) {
      this.#capacityBytes = Math.min(this.#capacityBytes, capacityBytes);
      if (this.#nowMs - atMs < USAGE_VALID_MS) this.#usage = Math.max(this.#usage, usage);
    }
  }
}

function createdBytes(txn: Txn): number {
  if (txn.kind === 'create') return ZNODE_OVERHEAD_BYTES + (txn.data?.length ?? 0);
  let bytes = 0;
  if (txn.kind === 'multi') for (const part of txn.parts) bytes += createdBytes(part);
  return bytes;
}
