import type { RecordResult, TaskSpec } from '../../tasks/index.ts';
import type { ClusterState, ClusterStateListener } from '../cluster/cluster-state.ts';
import type { TaskView } from '../cluster/task-view.ts';
import { PreloadedSpecs } from './preloaded-specs.ts';
export declare class StandbyState implements ClusterStateListener {
    #private;
    readonly preloaded: PreloadedSpecs;
    constructor(cluster: ClusterState);
    tick(): number;
    takeUnread(countMax: number): readonly TaskView[];
    learn(view: TaskView, spec: RecordResult<TaskSpec>): void;
    taskChanged(view: TaskView): void;
    specWritten(view: TaskView): void;
    retryWritten(): void;
    workerChanged(): void;
    assignedTwice(): void;
}
