import type { TaskId, WorkerOrigin } from '@reeve/tasks';

/** What the tree says of one worker. Changed by the cluster state alone, but for its place. */
export class WorkerView {
  readonly workerId: string;
  /** Its ephemeral is there. */
  alive = false;
  /** Its folder of assignments is there. */
  hasFolder = false;
  readonly tasks = new Set<TaskId>();
  /** As it has said while it lived, where this primary has read that. */
  place: WorkerOrigin | undefined;

  constructor(workerId: string) {
    this.workerId = workerId;
  }
}
