/* The inputs for planning one fleet. */
import type { PinCount } from '@reeve/tasks';
import type { AgentRecord, FleetRecord, FleetState, PlannedWorker, WorkerProcess } from './fleet.ts';
import type { Member } from './member.ts';
import type { HostCapacity } from './placement.ts';

/** What the primary knows about tasks and registered workers. */
export interface Workload {
  /** The unfinished pinned tasks. Undefined until a new primary has counted them. */
  readonly pins: readonly PinCount[] | undefined;
  /** Whether a task that is pinned to the release could start. */
  readonly hasReadyTask: (release: string) => boolean;
  /** Counts the ready, unpinned tasks of a handler that no worker runs. */
  readonly countUnserved: (handler: string, queues: readonly string[]) => number;
  /** Returns undefined if the worker is not registered. */
  readonly handlersOf: (worker: string) => readonly string[] | undefined;
}

export interface FleetView {
  readonly name: string;
  readonly record: FleetRecord;
  readonly state: FleetState;
  /** The workers that take any task. */
  readonly members: readonly Member[];
  /** The workers of earlier releases that take only pinned tasks. */
  readonly keptMembers: readonly Member[];
  /** Workers that are shutting down. */
  readonly stopping: readonly WorkerProcess[];
  /** Workers that have left the plan and are still registered. Those whose agent is offline are not among `stopping`. */
  readonly retired: readonly PlannedWorker[];
  readonly workload: Workload;
  readonly now: number;
}

/** The available hosts. */
export interface Hosts {
  /** The connected agents by host. */
  readonly agents: ReadonlyMap<string, AgentRecord>;
  readonly drained: ReadonlySet<string>;
  /** Hosts that accept new workers. */
  readonly capacities: readonly HostCapacity[];
}

export type PlannedMember = PlannedWorker & Pick<Member, 'host'>;
