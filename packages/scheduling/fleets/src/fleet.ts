import type { Devices, Resources } from '@reeve/tasks';

/** The rolling deployment policy of a fleet. */
export interface RollRule {
  /** Maximum number of new workers starting at once. */
  readonly parallel: number;
  /** Maximum number of workers above the desired count. */
  readonly surge: number;
  /** How long a new worker must be ready before it counts as healthy. */
  readonly healthyMs: number;
  /** A new worker that is not healthy by this time is failing. */
  readonly deadlineMs: number;
  /** Whether a failed revision rolls back to the last good one, or the rollout stops. */
  readonly onFailure: 'back' | 'stop';
  /** The revision fails if the failure ratio of its first attempts exceeds this value, between 0 and 1. */
  readonly failuresMax?: number;
}

/** The autoscaling policy of a fleet. */
export interface ScaleRule {
  readonly min: number;
  readonly max: number;
  /** The target time for clearing the backlog. */
  readonly clearWithinMs: number;
}

/** The configuration and placement of a fleet's workers. */
export interface FleetSpec {
  /** The SHA-256 of the release archive. Without it, the handler files are on the host. */
  readonly release?: string;
  /** A download URL, used when no other host has the archive. */
  readonly url?: string;
  /** Handler modules, relative to the release root. */
  readonly handlers: readonly string[];
  /** Handlers that a worker must have loaded to be healthy. */
  readonly offers: readonly string[];
  /** A handler that each worker runs once as a start-up check. */
  readonly check?: string;
  readonly commands: 'allowed' | 'refused';
  /** The number of workers, in total or per host. */
  readonly count: number;
  readonly per: 'fleet' | 'host';
  /** Required host labels, each with its accepted values. */
  readonly hosts: Readonly<Record<string, readonly string[]>>;
  readonly slots: number;
  /** Whether attempts share processes. */
  readonly processes?: 'shared';
  readonly queues: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  readonly env: Readonly<Record<string, string>>;
  /** Maps environment variables to the host files that contain their values. */
  readonly secrets: Readonly<Record<string, string>>;
  /** The memory limit of one worker in MiB; 0 for unlimited. */
  readonly memoryMb: number;
  /** The counted resources that each worker takes from its host and offers to tasks. */
  readonly resources?: Resources;
  /** The graceful shutdown timeout of a worker. */
  readonly drainMs: number;
  readonly roll: RollRule;
  readonly scale?: ScaleRule;
}

/** One version of a fleet's spec. */
export interface FleetRevision {
  readonly revision: number;
  readonly at: number;
  readonly author: string;
  readonly comment?: string;
  readonly spec: FleetSpec;
}

/** The desired state of a fleet: its recent revisions, with the current one last. */
export interface FleetRecord {
  readonly revisions: readonly FleetRevision[];
}

/** The observed state of a fleet, written by the primary. */
export interface FleetState {
  /** The last revision whose workers were all healthy. */
  readonly good?: number;
  /** The last failed revision. */
  readonly failed?: { readonly revision: number; readonly reason: string };
  /** The current worker count of an autoscaled fleet. */
  readonly count?: number;
  /** Since when fewer workers would have been enough. */
  readonly lowSince?: number;
  /** Why the fleet has not reached its desired state. */
  readonly problem?: string;
}

/** A worker assigned to a host. */
export interface PlannedWorker {
  /** The name of the process and the worker. */
  readonly name: string;
  readonly fleet: string;
  readonly revision: number;
}

/** The workers that one host should run. The agent stops all others. */
export interface HostPlan {
  readonly workers: readonly PlannedWorker[];
  /** Worker specs by `fleet@revision`. */
  readonly specs: Readonly<Record<string, FleetSpec>>;
}

/**
 * `starting`: not healthy yet. `failing`: missed its deadline or crashed repeatedly, and is still being restarted.
 * `stopping`: draining its tasks.
 */
export type WorkerPhase = 'starting' | 'healthy' | 'failing' | 'stopping';

/** The state of a worker process, as reported by its agent. */
export interface WorkerProcess extends PlannedWorker {
  readonly phase: WorkerPhase;
  readonly pid?: number;
  readonly exits: number;
  /** Why the worker is not healthy, with its last log lines. */
  readonly reason?: string;
  /** Counts of its first attempts. */
  readonly attempts?: { readonly succeeded: number; readonly failed: number };
  /** Set when an at-most-once task has been running for a while. A rollout never interrupts it. */
  readonly once?: 'running';
}

/** The state of a host, as reported by its agent. */
export interface AgentRecord {
  readonly host: string;
  readonly pid: number;
  readonly startedAt: number;
  /** The `http://host:port` address that serves releases and logs. */
  readonly address: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Total memory for workers in MiB; 0 for unlimited. */
  readonly memoryMb: number;
  /** The counted resources for workers, including the number of each kind of device. */
  readonly resources?: Resources;
  readonly devices?: Devices;
  /** Such as `linux-x64`. */
  readonly platform: string;
  readonly node: string;
  readonly workers: readonly WorkerProcess[];
}

/** A period in which a host gets no new work. Open-ended without `until`. */
export interface HostDrain {
  readonly since: number;
  readonly until?: number;
  /** The operator who drained the host. */
  readonly by?: string;
  readonly reason?: string;
}

/** The operator's settings for a host. */
export interface HostRecord {
  readonly drain?: HostDrain;
}

export function isDrained({ drain }: { readonly drain?: HostDrain | undefined }, now: number): boolean {
  return drain !== undefined && (drain.until === undefined || drain.until > now);
}

export function latestRevision({ revisions }: FleetRecord): FleetRevision {
  return revisions.at(-1) as FleetRevision;
}
