import { getHeapStatistics } from 'node:v8';
import { memoryLimitBytes } from '@reeve/base/platform';
import { MEBIBYTE } from '@reeve/base/units';
import type { RecycleReason, RunnerSettings } from '../protocol/messages.ts';
import { collectGarbage } from './collect-garbage.ts';

/** Memory is measured at most this often, which keeps the cost per short attempt negligible. */
const CHECK_INTERVAL_MS = 2;
/** Shares of the heap that was free after the first attempt. The gap between them bounds the rate of forced collections. */
const COLLECT_AT = 0.5;
const RECYCLE_AT = 0.4;

export interface MemoryProbe {
  heapLimit(): number;
  /** The JavaScript heap and the buffers that it refers to, garbage included. */
  used(): number;
  resident(): number;
  collectGarbage(): void;
  nowMs(): number;
}

const processMemory: MemoryProbe = {
  // Under the limit of a parent cgroup, Node.js allows a heap that the kernel does not.
  heapLimit: () => Math.min(getHeapStatistics().heap_size_limit, memoryLimitBytes()),
  used: () => {
    const heap = getHeapStatistics();
    return heap.used_heap_size + heap.external_memory;
  },
  resident: () => process.memoryUsage.rss(),
  collectGarbage,
  nowMs: () => performance.now(),
};

type RecycleSettings = Pick<RunnerSettings, 'memoryMaxMb' | 'recycleTasks' | 'recycleMemoryMb'>;

/** Decides when a runner process is replaced, so that a slow leak does not fail a later task. */
export class RecyclePolicy {
  readonly #settings: RecycleSettings;
  readonly #probe: MemoryProbe;
  readonly #limit: number;
  /** Taken after the first attempt, so that a cache which handlers fill on first use does not count as a leak. */
  #baseline: number | undefined;
  #attempts = 0;
  #checkedMs = Number.NEGATIVE_INFINITY;

  constructor(settings: RecycleSettings, probe: MemoryProbe = processMemory) {
    this.#settings = settings;
    this.#probe = probe;
    this.#limit = settings.memoryMaxMb === undefined ? probe.heapLimit() : settings.memoryMaxMb * MEBIBYTE;
  }

  /** Call after each attempt. Returns why the process should take no more, if it should not. */
  afterAttempt(): RecycleReason | undefined {
    const { recycleTasks = Number.POSITIVE_INFINITY, recycleMemoryMb } = this.#settings;
    this.#attempts += 1;
    if (this.#attempts >= recycleTasks) return 'tasks';
    const nowMs = this.#probe.nowMs();
    if (nowMs - this.#checkedMs < CHECK_INTERVAL_MS) return undefined;
    this.#checkedMs = nowMs;
    if (recycleMemoryMb !== undefined && this.#probe.resident() > recycleMemoryMb * MEBIBYTE) return 'memory';
    return this.#isLeaking() ? 'heap' : undefined;
  }

  #isLeaking(): boolean {
    const probe = this.#probe;
    if (this.#baseline === undefined) {
      if (probe.used() > this.#limit / 4) probe.collectGarbage();
      this.#baseline = probe.used();
      return false;
    }
    // Buffers do not count against the heap limit, so the baseline can exceed it.
    const free = this.#limit > this.#baseline ? this.#limit - this.#baseline : this.#limit;
    if (probe.used() - this.#baseline < free * COLLECT_AT) return false;
    probe.collectGarbage();
    return probe.used() - this.#baseline > free * RECYCLE_AT;
  }
}
