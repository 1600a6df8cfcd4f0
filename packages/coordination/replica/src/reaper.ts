import type { Tree, Znode } from '@reeve/tree';
import type { ReplicaOptions } from './options.ts';

type ReaperOptions = Pick<ReplicaOptions, 'containerCheckIntervalMs' | 'containersPerTickMax' | 'containerNeverUsedMs'>;

/**
 * Finds containers that have lost their last child, and expired TTL znodes. A scan is spread over as many ticks as it
 * needs.
 */
export class Reaper {
  readonly #options: ReaperOptions;
  #round: Iterator<Znode> | undefined;
  #nextRoundMs: number | undefined;

  constructor(options: ReaperOptions) {
    this.#options = options;
  }

  /** Returns the paths to delete now, checking at most `containersPerTickMax` znodes. */
  due(tree: Tree, now: number): string[] {
    this.#nextRoundMs ??= now + this.#options.containerCheckIntervalMs;
    if (this.#round === undefined && now < this.#nextRoundMs) return [];
    this.#round ??= tree.reapable();
    const due: string[] = [];
    for (let checked = 0; checked < this.#options.containersPerTickMax; checked += 1) {
      const next = this.#round.next();
      if (next.done === true) {
        this.#round = undefined;
        this.#nextRoundMs = now + this.#options.containerCheckIntervalMs;
        break;
      }
      if (this.#isDue(next.value, now)) due.push(tree.path(next.value));
    }
    return due;
  }

  /** A container that never had a child is kept for `containerNeverUsedMs`. */
  #isDue(znode: Znode, now: number): boolean {
    if (znode.childCount > 0) return false;
    if (znode.lifetime === 'ttl') return now - znode.mtimeMs > znode.ttlMs;
    const { containerNeverUsedMs } = this.#options;
    return znode.creates > 0 || (containerNeverUsedMs > 0 && now - znode.mtimeMs > containerNeverUsedMs);
  }
}
