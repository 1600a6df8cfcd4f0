import type { Clock, Logger } from '@reeve/base';
import type { Coordination, WatchedEvent } from '@reeve/client';
import type { ClusterState, SchedulerState } from '@reeve/scheduler';
import type { PrimaryStore } from '@reeve/task-store';
import type { Layout, PathKind, TaskId } from '@reeve/tasks';

export type EventType = WatchedEvent['type'];

/** The parts of a primary's term that a controller needs. */
export type TermParts<Name extends keyof Term> = Pick<Term, Name>;

interface Term {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly store: PrimaryStore;
  readonly cluster: ClusterState;
  readonly state: SchedulerState;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Resolves once its writes are complete. A rejection ends the term. */
export type Work = () => Promise<void>;

/** Reconciles one part of the tree during a primary's term. */
export interface Controller {
  /** When work is next due, or undefined if none is scheduled. */
  readonly dueAt?: number | undefined;
  /** Whether `changed` also reports the znodes of `isTaskState`, journals and streams. */
  readonly followsTasks?: boolean;
  /** Whether such a change has left work that should begin at once. Other work may be delayed by a few milliseconds. */
  readonly hasUrgentWork?: boolean;
  /** Called for each change below the root. */
  changed?(path: string, type: EventType, kind?: PathKind['kind']): void;
  /** Called when the term ends. Work may still be in flight. */
  stop?(): void;
  /** Returns the work to run now, if any. */
  work(): Work | undefined;
}

export abstract class BaseController<Options> {
  protected readonly options: Options;
  /** Whether work of `whileBusy` is in flight. */
  protected isBusy = false;

  constructor(options: Options) {
    this.options = options;
  }

  /** Makes the controller busy from now until the work has succeeded. */
  protected whileBusy(work: Work): Work {
    this.isBusy = true;
    return async () => {
      await work();
      this.isBusy = false;
    };
  }
}

export function toZnodeName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** Whether a znode is one of those that make up a task's state, which cause nearly all events. */
export function isTaskState(kind: PathKind['kind'] | undefined): boolean {
  return kind === 'task' || kind === 'status' || kind === 'assignment' || kind === 'retry';
}

/** Lets the controllers that act on the outcomes of finished tasks do so, before retention deletes those tasks. */
export type BeforeDelete = (taskIds: readonly TaskId[]) => Promise<unknown>;
