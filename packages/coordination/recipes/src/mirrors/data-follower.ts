import { codeOf } from '@reeve/base';
import type { Coordination, Znode } from '@reeve/client';
import { retrying } from '../recipe/retrying.ts';
import type { MirrorEvent } from './mirror-events.ts';
import type { PathEvent } from './path-follower.ts';
import { PathSet } from './path-set.ts';

/** Maximum number of concurrent reads, and their expected size, judging by the largest znode of the reads before. */
const CONCURRENT_READS_MAX = 64;
const CONCURRENT_BYTES_MAX = 512 * 1024;
const FIRST_READS = 8;

export interface DataFollowerOptions {
  readonly client: Coordination;
  readonly root: string;
  /** Aborted when the mirror ends. */
  readonly ended: AbortSignal;
  readonly emit: (event: Exclude<MirrorEvent<'kept'>, { readonly kind: 'ready' | 'stale' | 'lost' }>) => void;
  /** Called once all znodes of a listing have been read and emitted. */
  readonly onListed: (listing: number) => void;
  /** Called when the server rejects a read. */
  readonly onFailure: (error: unknown) => void;
}

type Step = Exclude<PathEvent, { readonly kind: 'listing' | 'stale' | 'lost' }>;

/**
 * Reads the data of watched paths and emits events in the order of the path events. It lags by a few reads, but never
 * reorders.
 */
export class DataFollower {
  /** The paths that have been emitted as existing. */
  readonly paths: PathSet;
  readonly #options: DataFollowerOptions;
  readonly #znodes = new Map<string, Znode>();
  /** Paths with a queued read, which will reflect all changes so far. */
  readonly #queued = new Set<string>();
  /** Paths whose read is in flight or has not been emitted yet. */
  readonly #reading = new Set<string>();
  #steps: Step[] = [];
  #working = false;
  #concurrency = FIRST_READS;

  constructor(options: DataFollowerOptions) {
    this.#options = options;
    this.paths = new PathSet(options.root);
  }

  get(path: string): Znode | undefined {
    return this.#znodes.get(path);
  }

  /** Queues a path event. */
  push(step: Step): void {
    if (step.kind === 'changed' && this.#queued.has(step.path)) return;
    if (step.kind === 'created' || step.kind === 'changed') this.#queued.add(step.path);
    this.#steps.push(step);
    if (!this.#working) this.#work();
  }

  /**
   * Queues a read of every known path, parents first, because changes may have been missed. Call it before pushing
   * newer events: a recreated znode drops its subtree, which the new listing then restores.
   */
  readAgain(): void {
    // Include the reads in flight, because an event for a later change may already have been lost.
    for (const path of new Set([...this.paths.all(), ...this.#reading])) this.push({ kind: 'changed', path });
  }

  #work(): void {
    this.#working = true;
    this.#drain().catch((error) => {
      if (!this.#options.ended.aborted) this.#options.onFailure(error);
    });
  }

  async #drain(): Promise<void> {
    while (this.#steps.length > 0) {
      const steps = this.#steps;
      this.#steps = [];
      for (let at = 0; at < steps.length;) {
        const some = steps.slice(at, at + this.#concurrency);
        at += some.length;
        const reads = await Promise.all(some.map((step) => this.#read(step)));
        if (this.#options.ended.aborted) return;
        this.#reading.clear();
        const largest = Math.max(1, ...reads.map((znode) => znode?.data?.length ?? 0));
        this.#concurrency = Math.min(
          CONCURRENT_READS_MAX,
          2 * this.#concurrency,
          Math.ceil(CONCURRENT_BYTES_MAX / largest),
        );
        for (const [i, step] of some.entries()) this.#apply(step, reads[i]);
      }
    }
    this.#working = false;
  }

  /** Reads a path. Returns `undefined` if it does not exist or is not readable. */
  async #read(step: Step): Promise<Znode | undefined> {
    if (step.kind !== 'created' && step.kind !== 'changed') return undefined;
    const { client, root, ended } = this.#options;
    this.#queued.delete(step.path);
    this.#reading.add(step.path);
    try {
      const { data, stat } = await retrying({ client, path: root, stopped: ended }, () => client.getData(step.path));
      // Copy the data, which is a view into a larger network buffer.
      return { data: data === null ? null : Buffer.from(data), stat };
    } catch (error) {
      const code = codeOf(error);
      if (code === 'no_node' || (code === 'no_auth' && step.path !== root)) return undefined;
      throw error;
    }
  }

  #apply(step: Step, znode: Znode | undefined): void {
    if (step.kind === 'listed') this.#options.onListed(step.listing);
    else if (step.kind === 'deleted') this.#remove(step.path);
    // A missing znode was deleted meanwhile, and its delete event follows.
    else if (znode !== undefined) this.#store(step.path, znode);
  }

  #store(path: string, znode: Znode): void {
    const before = this.#znodes.get(path);
    const isRecreated = before !== undefined && before.stat.czxid !== znode.stat.czxid;
    // A different czxid means that the znode was deleted and recreated unobserved.
    if (isRecreated) this.#remove(path);
    this.#znodes.set(path, znode);
    if (before === undefined || isRecreated) {
      this.paths.add(path);
      this.#options.emit({ kind: 'created', path, znode });
    } else if (before.stat.mzxid !== znode.stat.mzxid) {
      this.#options.emit({ kind: 'changed', path, znode, before });
    }
  }

  #remove(path: string): void {
    for (const gone of this.paths.remove(path)) {
      const before = this.#znodes.get(gone);
      this.#znodes.delete(gone);
      if (before !== undefined) this.#options.emit({ kind: 'deleted', path: gone, before });
    }
  }
}
