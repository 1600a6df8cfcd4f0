import type { ClusterState, WaitingGroup } from '@reeve/sdk/following';
import type { FailureGroup } from '@reeve/task-index';
import type { Problem } from '../api/schemas/responses.ts';
import type { EnsembleView } from '../ensemble/ensemble-view.ts';
import type { ServiceState } from './read-services.ts';
import type { ZooKeeperProblem } from './zookeeper-problems.ts';

/** The parts of a schedule report that can indicate a problem. */
interface ScheduleHealth {
  readonly name: string;
  readonly paused?: { readonly since: number } | undefined;
  readonly reason?: { readonly code: string; readonly message: string };
}

export interface ProblemSources {
  readonly cluster: ClusterState & ServiceState;
  readonly waiting: readonly WaitingGroup[];
  /** Whether the counts of `waiting` are extrapolated. */
  readonly isSampled?: boolean;
  /** `since` is when the ensemble became unhealthy, if the reader has watched it. */
  readonly ensemble: (EnsembleView & { readonly since?: number }) | undefined;
  readonly zooKeeper: readonly ZooKeeperProblem[];
  /** Present while no coordinator is reachable, so that `cluster` and `waiting` are stale. */
  readonly away?: { readonly since: number } | undefined;
  /** Only the console has these two, because they take a read of every schedule and of every task. */
  readonly schedules?: readonly ScheduleHealth[];
  readonly failures?: readonly FailureGroup[];
  readonly now: number;
}

/** A problem before it has its key. `subject` tells it from others with the same code, and has no counts or times. */
export type Finding = Omit<Problem, 'key'> & { readonly subject?: string };

export function toProblem({ subject, ...problem }: Finding): Problem {
  return { key: subject === undefined ? problem.code : `${problem.code} ${subject}`, ...problem };
}

/** For a message that names its subject before a colon, and a changing cause after it. */
export function withSubject<P extends Pick<Problem, 'message'>>(problem: P): P & { readonly subject: string } {
  return { ...problem, subject: problem.message.replace(/: .*/s, '') };
}

export function toDetailPath(section: 'queues' | 'handlers' | 'schedules' | 'fleets', name: string): string {
  return `/${section}/${encodeURIComponent(name)}`;
}

export function countText(count: number, noun: string): string {
  return `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;
}
