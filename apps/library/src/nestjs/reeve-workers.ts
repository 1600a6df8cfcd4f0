import type { ProgramWorker } from '../index.ts';

/** The running workers of the application, for health checks and metrics. Inject it by its type. */
export abstract class ReeveWorkers {
  /** The worker of each queue. It is empty until the application has started. */
  abstract readonly byQueue: ReadonlyMap<string, ProgramWorker>;
}
