import { formatMebibytes, type Logger } from '@reeve/base';
import type { Replica, ReplicaEvent } from '@reeve/replica';
import type { CoordinatorConfig } from '../config/config.ts';
import { type PressureLevel, toCapacityBytes, toDiskUsage, toHeapUsage, toLevel, toReserveBytes } from './capacity.ts';
import { findSmallestLimit, type Machine, type MemoryLimit } from './machine.ts';

/** The minimum interval between measurements while the log grows. */
const MEASURE_MS_MIN = 50;

/** The state of the memory or the disk. */
export interface ResourceReport {
  readonly resource: 'memory' | 'disk';
  readonly level: PressureLevel;
  /** New work is refused from 1 on. */
  readonly usage: number;
  /** The figures behind the usage, for operators. */
  readonly detail: string;
}

export interface PressureReport {
  readonly memory: ResourceReport;
  readonly disk: ResourceReport;
  readonly memoryLimit: MemoryLimit;
  /** The free space on the fuller of the data and log directories; -1 if it is unknown. */
  readonly diskFreeBytes: number;
}

export interface PressureMonitorOptions {
  readonly config: Pick<CoordinatorConfig, 'dataDirectory' | 'logDirectory' | 'memoryLimitBytes' | 'diskReserveBytes'>;
  readonly machine: Machine;
  readonly replica: Pick<Replica, 'memory'>;
  readonly logger: Logger;
  readonly step: (event: ReplicaEvent) => void;
}

/** Measures memory and disk, passes the results to the replica, and logs when they run low. */
export class PressureMonitor {
  readonly #options: PressureMonitorOptions;
  readonly #memoryLimit: MemoryLimit;
  readonly #levels: Record<ResourceReport['resource'], PressureLevel> = { memory: 'ok', disk: 'ok' };
  #disk = { usage: 0, freeBytes: -1, reserveBytes: 0 };
  #measuredMs = Number.NEGATIVE_INFINITY;
  #isMeasuringDisk = false;
  #isStopped = false;

  constructor(options: PressureMonitorOptions) {
    this.#options = options;
    const configured = { source: 'setting', bytes: options.config.memoryLimitBytes ?? 0 } as const;
    this.#memoryLimit = findSmallestLimit([options.machine.memoryLimit(), configured]);
  }

  /** Takes new measurements, unless the last ones are very recent. A hanging disk delays only its own. */
  measure(): void {
    const nowMs = performance.now();
    if (nowMs - this.#measuredMs < MEASURE_MS_MIN) return;
    this.#measuredMs = nowMs;
    this.#publish();
    if (!this.#isMeasuringDisk) void this.#measureDisk();
  }

  stop(): void {
    this.#isStopped = true;
  }

  report(): PressureReport {
    const { usage, freeBytes, reserveBytes } = this.#disk;
    const detail = `${formatMebibytes(freeBytes)} free, with a reserve of ${formatMebibytes(reserveBytes)}`;
    const disk = { resource: 'disk', level: toLevel(usage, this.#levels.disk), usage, detail } as const;
    return { memory: this.#reportMemory(), disk, memoryLimit: this.#memoryLimit, diskFreeBytes: freeBytes };
  }

  #reportMemory(): ResourceReport {
    const { memoryBytes, capacityBytes } = this.#options.replica.memory;
    const { usedBytes, limitBytes } = this.#options.machine.heap();
    const [ofZnodes, ofHeap] = [memoryBytes / capacityBytes, toHeapUsage(usedBytes, limitBytes)];
    const usage = Math.max(ofZnodes, ofHeap);
    const detail =
      ofZnodes >= ofHeap
        ? `${formatMebibytes(memoryBytes)} of data, with a capacity of ${formatMebibytes(capacityBytes)}`
        : `${formatMebibytes(usedBytes)} of V8 heap, with a limit of ${formatMebibytes(limitBytes)}`;
    return { resource: 'memory', level: toLevel(usage, this.#levels.memory), usage, detail };
  }

  async #measureDisk(): Promise<void> {
    const { config, machine, replica } = this.#options;
    const directories = [...new Set([config.dataDirectory, config.logDirectory])];
    this.#isMeasuringDisk = true;
    const spaces = await Promise.all(directories.map((directory) => machine.diskSpace(directory)));
    this.#isMeasuringDisk = false;
    const disks = spaces.flatMap((space, at) => {
      if (space === undefined) return [];
      // A separate log directory holds no snapshots.
      const reserveBytes =
        config.diskReserveBytes ?? toReserveBytes(space, at === 0 ? replica.memory.footprintBytes : 0);
      return [{ usage: toDiskUsage(space.freeBytes, reserveBytes), freeBytes: space.freeBytes, reserveBytes }];
    });
    this.#disk = disks.sort((a, b) => b.usage - a.usage)[0] ?? this.#disk;
    if (this.#disk.usage >= 1) this.#publish();
  }

  #publish(): void {
    if (this.#isStopped) return;
    const { machine, step } = this.#options;
    const { usedBytes, limitBytes } = machine.heap();
    const usage = Math.max(this.#disk.usage, toHeapUsage(usedBytes, limitBytes));
    step({ kind: 'measured', resources: { capacityBytes: toCapacityBytes(this.#memoryLimit.bytes), usage } });
    const { memory, disk } = this.report();
    this.#log(memory);
    this.#log(disk);
  }

  #log({ resource, level, detail }: ResourceReport): void {
    if (level === this.#levels[resource]) return;
    this.#levels[resource] = level;
    const { logger } = this.#options;
    const facts = { resource, detail, ...(resource === 'memory' && { limit: this.#memoryLimit }) };
    if (level === 'critical')
      logger.error({ event: 'coordinator_full', ...facts }, 'memory or disk is full; refusing new work');
    else if (level === 'warning')
      logger.warn(
        { event: 'coordinator_nearly_full', ...facts },
        'memory or disk is running low; still accepting work',
      );
    else logger.info({ event: 'coordinator_has_room', ...facts }, 'memory or disk has room again');
  }
}
