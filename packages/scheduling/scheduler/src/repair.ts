import type { WorkerOrigin } from '@reeve/tasks';
import type { TaskView } from './cluster/task-view.ts';

/** Something that has to be put right, beside giving tasks to workers. */
export type Repair =
  /** Somebody wants a waiting task cancelled. */
  | { readonly kind: 'end_waiting'; readonly view: TaskView }
  /** Somebody wants an assigned task cancelled: its worker is to know. */
  | { readonly kind: 'relay_cancel'; readonly view: TaskView; readonly workerId: string }
  /** The worker of an assignment is gone. */
  | {
      readonly kind: 'move';
      readonly view: TaskView;
      readonly workerId: string;
      readonly place: WorkerOrigin | undefined;
    }
  /** A wish, a retry record or an assignment has outlived its task. */
  | { readonly kind: 'tidy'; readonly view: TaskView };
