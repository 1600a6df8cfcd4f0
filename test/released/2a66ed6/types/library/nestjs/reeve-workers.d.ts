import type { ProgramWorker } from '../index.ts';
export declare abstract class ReeveWorkers {
    abstract readonly byQueue: ReadonlyMap<string, ProgramWorker>;
}
