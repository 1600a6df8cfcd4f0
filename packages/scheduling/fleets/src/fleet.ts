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
  /** The revision fails if the failure ratio of its attempts exceeds this value, between 0 and 1. */
  readonly failuresMax?: number;
  /** How long `failuresMax` still applies after the rollout. */
  readonly watchMs?: number;
  /** Whether `reeve check-release` must pass before the rollout begins. */
  readonly checkRelease?: true;
}

/** The limits on the workers that a fleet keeps for tasks that are pinned to earlier releases. */
export interface PinnedRule {
  /** Workers per release. */
  readonly workers: number;
  /** The number of releases that have workers at once. */
  readonly releasesMax: number;
}

export const PINNED_DEFAULT: PinnedRule = { workers: 1, releasesMax: 5 };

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
  readonly pinned?: PinnedRule;
}

/** One version of a fleet's spec. */
export interface FleetRevision {
  readonly revision: number;
  readonly at: number;
  readonly author: string;
  readonly comment?: string;
  /** A rollback is neither checked nor judged by `failuresMax`. */
  readonly isRollback?: true;
  /** The operator has overridden `checkRelease`. */
  readonly skipsCheck?: true;
  /** Why it failed, with a worker's last log lines. Recorded when the next revision replaces it. */
  readonly failure?: string;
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
  readonly watch?: RolloutWatch;
  /** The check of the last rollout. */
  readonly check?: ReleaseCheck;
  /** The releases that pinned tasks need besides the current one, newest first. */
  readonly kept?: readonly KeptRelease[];
}

/** A revision that `failuresMax` can still fail. */
export interface RolloutWatch {
  readonly revision: number;
  /** The good revision before it. */
  readonly from?: number;
  /** Handlers that only its predecessors had. */
  readonly dropped?: readonly string[];
  /** Absent until its rollout is complete. */
  readonly until?: number;
}

/** `incomplete`: some tasks could not be checked. `error`: none could. */
export type CheckOutcome = 'passed' | 'findings' | 'incomplete' | 'error';

export interface ReleaseCheck {
  readonly revision: number;
  readonly host: string;
  readonly outcome: CheckOutcome | 'running';
  /** The findings, or the error. */
  readonly lines?: readonly string[];
}

/** A revision whose release has unfinished pinned tasks. */
export interface PinnedRevision {
  /** The name of the release. */
  readonly release: string;
  readonly revision: number;
  readonly tasks: number;
}

export interface KeptRelease extends PinnedRevision {
  /** The number of its planned workers. */
  readonly workers: number;
  /** Why its tasks cannot run. */
  readonly problem?: string;
}

/** A revision that a host runs `reeve check-release` for. */
export interface PlannedCheck {
  readonly fleet: string;
  readonly revision: number;
}

export interface CheckResult extends PlannedCheck {
  readonly outcome: CheckOutcome;
  readonly lines: readonly string[];
}

export interface AttemptCounts {
  readonly succeeded: number;
  readonly failed: number;
}

/** Attempts of one durable handler. */
export interface AttemptGroup extends AttemptCounts {
  readonly handler: string;
  /** The attempts resumed tasks that are older than the worker. */
  readonly isInherited?: true;
}

/** All attempts of a worker. `durable` breaks down those of durable handlers. */
export interface AttemptSummary extends AttemptCounts {
  readonly durable?: readonly AttemptGroup[];
}

/** A worker assigned to a host. */
export interface PlannedWorker {
  /** The name of the process and the worker. */
  readonly name: string;
  readonly fleet: string;
  readonly revision: number;
  /** It takes only the tasks that are pinned to its release. */
  readonly pinnedOnly?: true;
}

/** The workers that one host should run. The agent stops all others. */
export interface HostPlan {
  readonly workers: readonly PlannedWorker[];
  /** The workers that have left the plan and are still registered. They get no tasks, even if no agent stops them. */
  readonly retired?: readonly PlannedWorker[];
  readonly checks?: readonly PlannedCheck[];
  /** The specs of workers and checks by `fleet@revision`. */
  readonly specs: Readonly<Record<string, FleetSpec>>;
  /** The digests of further releases that the host must not delete, because another host may have to fetch them. */
  readonly releases?: readonly string[];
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
  /** Present if its revision has `failuresMax`. */
  readonly attempts?: AttemptSummary;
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
  /** The planned checks that have finished. */
  readonly checks?: readonly CheckResult[];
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

/** Whether the operator has scaled the fleet to zero, so that no task starts a worker. */
export function isSwitchedOff({ count, scale }: FleetSpec): boolean {
  return (scale?.max ?? count) === 0;
}
