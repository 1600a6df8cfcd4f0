import type { WorkerOrigin } from '../tasks/index.ts';
import type { TaskView } from './cluster/task-view.ts';
export type Repair = {
    readonly kind: "end_waiting";
    readonly view: TaskView;
} | {
    readonly kind: "expire";
    readonly view: TaskView;
} | {
    readonly kind: "cancel_overdue";
    readonly view: TaskView;
} | {
    readonly kind: "relay_cancel";
    readonly view: TaskView;
    readonly workerId: string;
} | {
    readonly kind: "move";
    readonly view: TaskView;
    readonly workerId: string;
    readonly place: WorkerOrigin | undefined;
} | {
    readonly kind: "tidy";
    readonly view: TaskView;
};
