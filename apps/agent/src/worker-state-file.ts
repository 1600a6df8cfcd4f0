import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FleetSpec, PlannedWorker } from '@reeve/fleets';
import type { ProcessIdentity } from './process-identity.ts';

const FILE = 'worker.json';

/** What is written down of a worker that runs, for the agent that follows this one. */
export interface WorkerNote {
  readonly worker: PlannedWorker;
  readonly spec: FleetSpec;
  readonly process: ProcessIdentity;
  /** When it was told to stop, milliseconds since the epoch: a second time would end it as it is. */
  readonly stoppedAt?: number;
}

/** Reads what an earlier agent has written down; undefined where there is nothing. */
export function readWorkerNote(directory: string): WorkerNote | undefined {
  try {
    return JSON.parse(readFileSync(join(directory, FILE), 'utf8')) as WorkerNote;
  } catch {
    return undefined;
  }
}

export function writeWorkerNote(directory: string, note: WorkerNote): void {
  writeFileSync(join(directory, FILE), JSON.stringify(note));
}

export function removeWorkerNote(directory: string): void {
  rmSync(join(directory, FILE), { force: true });
}
