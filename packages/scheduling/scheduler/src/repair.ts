import type { WorkerOrigin } from '@reeve/tasks';
import type { TaskView } from './cluster/task-view.ts';

/** Work that the primary does besides assigning tasks. */
export type Repair =
  /** A waiting task has a cancellation request. */
  | { readonly kind: 'end_waiting'; readonly view: TaskView }
  /** A waiting task has passed its start deadline. */
  | { readonly kind: 'expire'; readonly view: TaskView }
  /** A task has passed its overall deadline, and has no cancellation request yet. */
  | { readonly kind: 'cancel_overdue'; readonly view: TaskView }
  /** An assigned task has a cancellation request, which must be relayed to its worker. */
  | { readonly kind: 'relay_cancel'; readonly view: TaskView; readonly workerId: string }
  /** The assigned worker is gone. */
  | {
      readonly kind: 'move';
      readonly view: TaskView;
      readonly workerId: string;
      readonly place: WorkerOrigin | undefined;
    }
  /** A cancellation request, retry record, assignment or journal has outlived its task. */
  | { readonly kind: 'tidy'; readonly view: TaskView };
