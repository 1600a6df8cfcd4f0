import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PRIVATE_FILE } from '@reeve/base/private-files';
import type { FleetSpec, PlannedWorker } from '@reeve/fleets';
import { readJsonFile } from './json-file.ts';
import type { ProcessIdentity } from './process-identity.ts';

const FILE = 'worker.json';

/** The state that a successor agent needs to adopt a running worker. */
export interface WorkerState {
  readonly worker: PlannedWorker;
  readonly spec: FleetSpec;
  readonly process: ProcessIdentity;
  /** When the worker was sent SIGTERM, in epoch milliseconds. A second signal would make it exit immediately. */
  readonly stoppedAt?: number;
}

/** Returns undefined if the file is missing or unreadable. */
export function readWorkerState(directory: string): WorkerState | undefined {
  return readJsonFile(join(directory, FILE));
}

export function writeWorkerState(directory: string, state: WorkerState): void {
  writeFileSync(join(directory, FILE), JSON.stringify(state), PRIVATE_FILE);
}

export function removeWorkerState(directory: string): void {
  rmSync(join(directory, FILE), { force: true });
}
