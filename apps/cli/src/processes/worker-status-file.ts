import { renameSync, writeFileSync } from 'node:fs';
import type { Logger } from '@reeve/base';
import { messageOf } from '@reeve/base';
import { setInterval, setTimeout } from '@reeve/base/timers';
import type { AttemptReport, Registration, RunningWorker } from '@reeve/worker';
import { AttemptTally } from './attempt-tally.ts';

/** Minimum interval between writes of the attempt counts. */
const WRITE_INTERVAL_MS = 500;
/** Polling interval for running at-most-once tasks. Shorter tasks do not matter to the agent. */
const POLL_MS = 1_000;

export interface StatusFileOptions {
  readonly logger: Logger;
  readonly metricsPort: number | undefined;
}

/** Maintains the worker's status file, which its agent and any successor agent read. */
export class WorkerStatusFile {
  readonly #file: string;
  readonly #logger: Logger;
  readonly #metricsPort: number | undefined;
  readonly #attempts = new AttemptTally(Date.now());
  #registration: Registration | undefined;
  #writing: NodeJS.Timeout | undefined;
  #once: 'running' | undefined;
  #runners: readonly number[] = [];

  constructor(file: string, { logger, metricsPort }: StatusFileOptions) {
    this.#metricsPort = metricsPort;
    this.#file = file;
    this.#logger = logger;
  }

  registered(registration: Registration): void {
    this.#registration = registration;
    this.#write();
  }

  /** Written before the runners get any work, so that cleanup after a crash can wait for them to exit. */
  runners(pids: readonly number[]): void {
    this.#runners = pids;
    this.#write();
  }

  count(attempt: AttemptReport): void {
    this.#attempts.count(attempt);
    this.#writing ??= setTimeout(() => this.#write(), WRITE_INTERVAL_MS).unref();
  }

  /** Reports whether at-most-once tasks are running. During shutdown, rewrites the file on each poll as a heartbeat. */
  watch(worker: Pick<RunningWorker, 'report'>): void {
    let before = 0;
    setInterval(() => {
      const { once, state } = worker.report();
      // During shutdown, report even short at-most-once tasks.
      const now = once > 0 && (before > 0 || state === 'stopping') ? 'running' : undefined;
      before = once;
      const hasChanged = now !== this.#once;
      this.#once = now;
      if (hasChanged || state === 'stopping') this.#write();
    }, POLL_MS).unref();
  }

  #write(): void {
    this.#writing = undefined;
    if (this.#registration === undefined) return;
    const temporary = `${this.#file}.new`;
    const status = {
      ...this.#registration,
      attempts: this.#attempts.summary,
      once: this.#once,
      metricsPort: this.#metricsPort,
      runners: this.#runners,
    };
    try {
      // The file contains the session password, so only the owner may read it.
      writeFileSync(temporary, JSON.stringify(status), { mode: 0o600 });
      renameSync(temporary, this.#file);
    } catch (error) {
      const facts = { file: this.#file, reason: messageOf(error) };
      this.#logger.warn({ event: 'status_file_unwritten', ...facts }, 'Cannot write the worker status file');
    }
  }
}
