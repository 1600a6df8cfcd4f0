import type { TaskId, WorkerOrigin } from '@reeve/tasks';

/** Which znodes of one worker exist. Only the cluster state changes it, except for `place`. */
export class WorkerView {
  readonly workerId: string;
  /** Its ephemeral znode exists. */
  alive = false;
  /** Its assignment folder exists. */
  hasFolder = false;
  readonly tasks = new Set<TaskId>();
  /** Its host and release, if this primary read its record while it was alive. */
  place: WorkerOrigin | undefined;

  constructor(workerId: string) {
    this.workerId = workerId;
  }
}
