/* The records of fleets and hosts. Their types derive from the schemas that decode them. */

import * as z from 'zod';

type Stored<Schema extends z.ZodType> = Immutable<z.output<Schema>>;
type Immutable<T> = T extends object ? { readonly [Name in keyof T]: Immutable<T[Name]> } : T;

const count = z.int().min(0);
const texts = z.record(z.string(), z.string());
const list = z.array(z.string());
const flag = z.literal(true).exactOptional();
const resources = z.record(z.string(), z.number().min(0));

/** The rolling deployment policy of a fleet. */
const rollRule = z.object({
  /** Maximum number of new workers starting at once. */
  parallel: count,
  /** Maximum number of workers above the desired count. */
  surge: count,
  /** How long a new worker must be ready before it counts as healthy. */
  healthyMs: count,
  /** A new worker that is not healthy by this time is failing. */
  deadlineMs: count,
  /** Whether a failed revision rolls back to the last good one, or the rollout stops. */
  onFailure: z.enum(['back', 'stop']),
  /** The revision fails if the failure ratio of its attempts exceeds this value, between 0 and 1. */
  failuresMax: z.number().exactOptional(),
  /** How long `failuresMax` still applies after the rollout. */
  watchMs: count.exactOptional(),
  /** Whether `reeve check-release` must pass before the rollout begins. */
  checkRelease: flag,
});

/** The limits on the workers that a fleet keeps for tasks that are pinned to earlier releases. */
const pinnedRule = z.object({
  /** Workers per release. */
  workers: count,
  /** The number of releases that have workers at once. */
  releasesMax: count,
});

export const PINNED_DEFAULT: Stored<typeof pinnedRule> = { workers: 1, releasesMax: 5 };

/** The autoscaling policy of a fleet. */
const scaleRule = z.object({
  min: count,
  max: count,
  /** The target time for clearing the backlog. */
  clearWithinMs: count,
});

/** The configuration and placement of a fleet's workers. */
export type FleetSpec = Stored<typeof spec>;
const spec = z.object({
  /** The SHA-256 of the release archive. Without it, the handler files are on the host. */
  release: z.string().exactOptional(),
  /** A download URL, used when no other host has the archive. */
  url: z.string().exactOptional(),
  /** Handler modules, relative to the release root. */
  handlers: list,
  /** Handlers that a worker must have loaded to be healthy. */
  offers: list,
  /** A handler that each worker runs once as a start-up check. */
  check: z.string().exactOptional(),
  commands: z.enum(['allowed', 'refused']),
  /** The number of workers, in total or per host. */
  count,
  per: z.enum(['fleet', 'host']),
  /** Required host labels, each with its accepted values. */
  hosts: z.record(z.string(), list),
  slots: count,
  /** Whether attempts share processes. */
  processes: z.literal('shared').exactOptional(),
  queues: list,
  labels: texts,
  env: texts,
  /** Maps environment variables to the host files that contain their values. */
  secrets: texts,
  /** The memory limit of one worker in MiB; 0 for unlimited. */
  memoryMb: count,
  /** The counted resources that each worker takes from its host and offers to tasks. */
  resources: resources.exactOptional(),
  /** The graceful shutdown timeout of a worker. */
  drainMs: count,
  roll: rollRule,
  scale: scaleRule.exactOptional(),
  pinned: pinnedRule.exactOptional(),
});

/** One version of a fleet's spec. */
export type FleetRevision = Stored<typeof revision>;
const revision = z.object({
  revision: count,
  at: z.number(),
  author: z.string(),
  comment: z.string().exactOptional(),
  /** A rollback is neither checked nor judged by `failuresMax`. */
  isRollback: flag,
  /** The operator has overridden `checkRelease`. */
  skipsCheck: flag,
  /** Why it failed, with a worker's last log lines. Recorded when the next revision replaces it. */
  failure: z.string().exactOptional(),
  spec,
});

/** The desired state of a fleet: its recent revisions, with the current one last. */
export type FleetRecord = Stored<typeof fleet>;
const fleet = z.object({ revisions: z.array(revision).min(1) });

/** A revision that `failuresMax` can still fail. */
export type RolloutWatch = Stored<typeof watch>;
const watch = z.object({
  revision: count,
  /** The good revision before it. */
  from: count.exactOptional(),
  /** Handlers that only its predecessors had. */
  dropped: list.exactOptional(),
  /** Absent until its rollout is complete. */
  until: z.number().exactOptional(),
});

/** `incomplete`: some tasks could not be checked. `error`: none could. */
export type CheckOutcome = Stored<typeof checkOutcome>;
const checkOutcome = z.enum(['passed', 'findings', 'incomplete', 'error']);

export type ReleaseCheck = Stored<typeof releaseCheck>;
const releaseCheck = z.object({
  revision: count,
  host: z.string(),
  outcome: z.enum(['running', ...checkOutcome.options]),
  /** The findings, or the error. */
  lines: list.exactOptional(),
});

/** A revision whose release has unfinished pinned tasks. */
export type PinnedRevision = Omit<KeptRelease, 'workers' | 'problem'>;

export type KeptRelease = Stored<typeof keptRelease>;
const keptRelease = z.object({
  /** The name of the release. */
  release: z.string(),
  revision: count,
  tasks: count,
  /** The number of its planned workers. */
  workers: count,
  /** Why its tasks cannot run. */
  problem: z.string().exactOptional(),
});

/** The observed state of a fleet, written by the primary. */
export type FleetState = Stored<typeof state>;
const state = z.object({
  /** The last revision whose workers were all healthy. */
  good: count.exactOptional(),
  /** The last failed revision. */
  failed: z.object({ revision: count, reason: z.string() }).exactOptional(),
  /** The current worker count of an autoscaled fleet. */
  count: count.exactOptional(),
  /** Since when fewer workers would have been enough. */
  lowSince: z.number().exactOptional(),
  /** Why the fleet has not reached its desired state. */
  problem: z.string().exactOptional(),
  watch: watch.exactOptional(),
  /** The check of the last rollout. */
  check: releaseCheck.exactOptional(),
  /** The releases that pinned tasks need besides the current one, newest first. */
  kept: z.array(keptRelease).exactOptional(),
});

/** A revision that a host runs `reeve check-release` for. */
export type PlannedCheck = Stored<typeof plannedCheck>;
const plannedCheck = z.object({ fleet: z.string(), revision: count });

export type CheckResult = Stored<typeof checkResult>;
const checkResult = plannedCheck.extend({ outcome: checkOutcome, lines: list });

export type AttemptCounts = Stored<typeof attemptCounts>;
const attemptCounts = z.object({ succeeded: count, failed: count });

/** Attempts of one durable handler. */
export type AttemptGroup = Stored<typeof attemptGroup>;
const attemptGroup = attemptCounts.extend({
  handler: z.string(),
  /** The attempts resumed tasks that are older than the worker. */
  isInherited: flag,
});

/** All attempts of a worker. `durable` breaks down those of durable handlers. */
export type AttemptSummary = Stored<typeof attemptSummary>;
const attemptSummary = attemptCounts.extend({ durable: z.array(attemptGroup).exactOptional() });

/** A worker assigned to a host. */
export type PlannedWorker = Stored<typeof plannedWorker>;
const plannedWorker = z.object({
  /** The name of the process and the worker. */
  name: z.string(),
  fleet: z.string(),
  revision: count,
  /** It takes only the tasks that are pinned to its release. */
  pinnedOnly: flag,
});

/** The workers that one host should run. The agent stops all others. */
export type HostPlan = Stored<typeof hostPlan>;
const hostPlan = z.object({
  workers: z.array(plannedWorker),
  /** The workers that have left the plan and are still registered. They get no tasks, even if no agent stops them. */
  retired: z.array(plannedWorker).exactOptional(),
  checks: z.array(plannedCheck).exactOptional(),
  /** The specs of workers and checks by `fleet@revision`. */
  specs: z.record(z.string(), spec),
  /** The digests of further releases that the host must not delete, because another host may have to fetch them. */
  releases: list.exactOptional(),
});

export type WorkerPhase = WorkerProcess['phase'];

/** The state of a worker process, as reported by its agent. */
export type WorkerProcess = Stored<typeof workerProcess>;
const workerProcess = plannedWorker.extend({
  /**
   * `starting`: not healthy yet. `failing`: missed its deadline or crashed repeatedly, and is still being restarted.
   * `stopping`: draining its tasks.
   */
  phase: z.enum(['starting', 'healthy', 'failing', 'stopping']),
  pid: count.exactOptional(),
  exits: count,
  /** Why the worker is not healthy, with its last log lines. */
  reason: z.string().exactOptional(),
  /** Present if its revision has `failuresMax`. */
  attempts: attemptSummary.exactOptional(),
  /** Set when an at-most-once task has been running for a while. A rollout never interrupts it. */
  once: z.literal('running').exactOptional(),
});

/** The state of a host, as reported by its agent. */
export type AgentRecord = Stored<typeof agent>;
const agent = z.object({
  host: z.string(),
  pid: count,
  startedAt: z.number(),
  /** The `http://host:port` address that serves releases and logs. */
  address: z.string(),
  labels: texts,
  /** Total memory for workers in MiB; 0 for unlimited. */
  memoryMb: count,
  /** The counted resources for workers, including the number of each kind of device. */
  resources: resources.exactOptional(),
  devices: z.record(z.string(), list).exactOptional(),
  /** Such as `linux-x64`. */
  platform: z.string(),
  node: z.string(),
  /** The planned checks that have finished. */
  checks: z.array(checkResult).exactOptional(),
  workers: z.array(workerProcess),
});

/** A period in which a host gets no new work. Open-ended without `until`. */
export type HostDrain = Stored<typeof drain>;
const drain = z.object({
  since: z.number(),
  until: z.number().exactOptional(),
  /** The operator who drained the host. */
  by: z.string().exactOptional(),
  reason: z.string().exactOptional(),
});

/** The operator's settings for a host. */
export type HostRecord = Stored<typeof host>;
const host = z.object({ drain: drain.exactOptional() });

/** The record types by name. */
export type Records = { readonly [Name in keyof typeof SCHEMAS]: Stored<(typeof SCHEMAS)[Name]> };
export const SCHEMAS = { fleet, 'fleet state': state, host, 'host plan': hostPlan, agent };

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
