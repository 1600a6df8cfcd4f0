import type { WorkerPlace } from './task.ts';
import type { TaskView } from './task-view.ts';
export type Chore = {
    readonly kind: "end_waiting";
    readonly view: TaskView;
} | {
    readonly kind: "relay_cancel";
    readonly view: TaskView;
    readonly workerId: string;
} | {
    readonly kind: "move";
    readonly view: TaskView;
    readonly workerId: string;
    readonly place: WorkerPlace | undefined;
} | {
    readonly kind: "tidy";
    readonly view: TaskView;
};
