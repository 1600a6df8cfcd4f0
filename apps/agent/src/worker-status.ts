import { statSync } from 'node:fs';
import type { SessionKey } from '@reeve/client';
import type { AttemptSummary } from '@reeve/fleets';
import { readJsonFile } from './json-file.ts';

/** The status file that a worker writes for its agent. */
export interface WorkerStatus {
  readonly workerId: string;
  readonly session: SessionKey;
  readonly handlers: readonly string[];
  /** Finished attempts since the worker started. */
  readonly attempts: AttemptSummary;
  /** The loopback port of its metrics. */
  readonly metricsPort?: number;
  /** The pids of its task runners. */
  readonly runners?: readonly number[];
  /** Set when an at-most-once task has been running for a while. */
  readonly once?: 'running';
}

/** A stopping worker rewrites its status every second. After this long without a write, it counts as hung. */
const SILENT_MS_MAX = 30_000;

/** Returns undefined until the file exists. The worker replaces it atomically. */
export function readWorkerStatus(file: string): WorkerStatus | undefined {
  return readJsonFile(file);
}

/** Whether a stopping worker is responsive and waiting for an at-most-once task. */
export function waitsForOnce(file: string): boolean {
  const writtenAt = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return Date.now() - writtenAt < SILENT_MS_MAX && readWorkerStatus(file)?.once === 'running';
}
