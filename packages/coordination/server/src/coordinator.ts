import { resolve } from 'node:path';
import { invariant, type Logger, messageOf, silent } from '@reeve/base';
import { userName } from '@reeve/base/platform';
import { sleep } from '@reeve/base/timers';
import type { ClassifyWrite } from '@reeve/replica';
import { type DirectoryLock, type Disk, lockDirectory, nodeDisk, type Recovered, unsyncedDisk } from '@reeve/storage';
import type { AuditRecord } from './audit-record.ts';
import type { CoordinatorConfig } from './config/config.ts';
import type { CoordinatorReport } from './monitoring/report.ts';
import { type Machine, thisMachine } from './pressure/machine.ts';
import { type MemberEnvironment, type RunningMember, runMember } from './running-member.ts';
import { hasOwnerCredential, requireClosed } from './security/access-policy.ts';
import { loadOwnerCredential, type OwnerCredential, withEnsembleSecret } from './security/generated-secrets.ts';

/** A running coordinator, standalone or in an ensemble. */
export interface Coordinator {
  /** The plaintext client port, or 0 if there is none. */
  readonly port: number;
  /** The TLS client port, or 0 if there is none. */
  readonly securePort: number;
  /** The file with the owner's credential, if the coordinator has generated one. */
  readonly credentialFile: string | undefined;
  /** A summary of the state recovered at startup. */
  readonly recovered: Recovered;
  /** Returns the current state and statistics. */
  report(): CoordinatorReport;
  /** Shuts down gracefully and unlocks the data directory. Sessions survive the shutdown. */
  stop(): Promise<void>;
}

export interface CoordinatorOptions {
  readonly logger?: Logger;
  /** Replaces the real disk, for simulation and fault injection. */
  readonly disk?: Disk;
  /** Replaces the measurements of memory and disk space, for tests. */
  readonly machine?: Machine;
  /** Decides which writes are refused first as memory or disk run out. Without it, none is. */
  readonly classifyWrite?: ClassifyWrite;
  /** Receives an audit record for each successful or rejected change. */
  readonly audit?: (record: AuditRecord) => void;
  /** Called if an internal restart fails. The coordinator then serves no requests. */
  readonly onFailed?: (error: unknown) => void;
}

/**
 * Starts a coordinator: locks the data directory, recovers its state and starts listening.
 *
 * @throws AccessError if a port would be open without `allowAnonymous`
 * @throws StorageError if the directory is locked, unusable or corrupt
 * @throws SecurityError if keys, certificates or the JAAS file cannot be read
 * @throws ListenError if it cannot listen
 *
 * @example
 * const coordinator = await createServer(coordinatorConfig({ dataDirectory: './data', port: 0 }));
 * console.log(coordinator.port);
 * await coordinator.stop();
 */
export async function createServer(config: CoordinatorConfig, options: CoordinatorOptions = {}): Promise<Coordinator> {
  requireClosed(config);
  const locks = await lockDirectories(config);
  try {
    return await start(await withEnsembleSecret(config), options, locks);
  } catch (error) {
    options.audit?.({ user: userName(), operation: 'serverStart', result: 'failure' });
    await release(locks);
    throw error;
  }
}

async function start(
  config: CoordinatorConfig,
  options: CoordinatorOptions,
  locks: readonly DirectoryLock[],
): Promise<Coordinator> {
  const { audit } = options;
  const user = userName();
  const owner = hasOwnerCredential(config) ? await loadOwnerCredential(config) : undefined;
  const supervisor = new MemberSupervisor(config, options, owner);
  const { ports, recovered } = await supervisor.begin();
  audit?.({ user, operation: 'serverStart', result: 'success' });
  return {
    port: ports.port ?? 0,
    securePort: ports.securePort ?? 0,
    credentialFile: owner?.file,
    recovered,
    report: () => supervisor.report(),
    async stop() {
      await supervisor.end();
      audit?.({ user, operation: 'serverStop', result: 'invoked' });
      await release(locks);
    },
  };
}

/** Exponential backoff for restarts of a member that ran for less than `steadyMs`. */
const RESTART_BACKOFF = { steadyMs: 60_000, waitMsMin: 100, waitMsMax: 10_000 } as const;

/** Runs the member, and restarts it from disk when it requests that. */
class MemberSupervisor {
  readonly #config: CoordinatorConfig;
  readonly #environment: MemberEnvironment;
  readonly #onFailed: CoordinatorOptions['onFailed'];
  #running: RunningMember | undefined;
  #restarting: Promise<void> = Promise.resolve();
  #startedMs = 0;
  #waitMs = 0;
  readonly #ended = new AbortController();

  constructor(config: CoordinatorConfig, options: CoordinatorOptions, owner: OwnerCredential | undefined) {
    const { logger = silent, disk, machine = thisMachine, classifyWrite, audit, onFailed } = options;
    this.#config = config;
    this.#onFailed = onFailed;
    this.#environment = {
      logger,
      disk: disk ?? (config.sync === 'always' ? nodeDisk : unsyncedDisk),
      machine,
      classifyWrite,
      audit,
      owner,
      disputes: { count: 0 },
      restart: () => {
        this.#restarting = this.#restarting.then(() => this.#restart());
      },
    };
  }

  async begin(): Promise<RunningMember> {
    this.#startedMs = performance.now();
    this.#running = await runMember(this.#config, this.#environment);
    return this.#running;
  }

  report(): CoordinatorReport {
    invariant(this.#running !== undefined, 'report() requires a started member');
    return this.#running.report();
  }

  async end(): Promise<void> {
    this.#ended.abort();
    await this.#restarting;
    await this.#running?.stop();
  }

  /** Restarts on the same ports, which clients and other members already know. */
  async #restart(): Promise<void> {
    const running = this.#running;
    if (running === undefined || this.#ended.signal.aborted) return;
    await running.stop();
    await this.#pause();
    if (this.#ended.signal.aborted) return;
    const { port = 'none', securePort } = running.ports;
    try {
      this.#startedMs = performance.now();
      this.#running = await runMember({ ...this.#config, port, securePort }, this.#environment);
    } catch (error) {
      this.#environment.logger.error(
        { event: 'restart_failed', reason: messageOf(error) },
        'cannot restart from disk; not serving until the process is restarted',
      );
      this.#onFailed?.(error);
    }
  }

  /** Backs off, because the leader sends a snapshot after each restart and a failing disk would cause a tight loop. */
  async #pause(): Promise<void> {
    const { steadyMs, waitMsMin, waitMsMax } = RESTART_BACKOFF;
    if (performance.now() - this.#startedMs >= steadyMs) this.#waitMs = 0;
    else await sleep(this.#waitMs, { signal: this.#ended.signal }).catch(() => undefined);
    this.#waitMs = Math.min(waitMsMax, Math.max(waitMsMin, this.#waitMs * 2));
  }
}

/** Locks the data directory, and the log directory if it is separate. */
async function lockDirectories({ dataDirectory, logDirectory }: CoordinatorConfig): Promise<DirectoryLock[]> {
  const data = await lockDirectory(dataDirectory);
  if (resolve(logDirectory) === resolve(dataDirectory)) return [data];
  try {
    return [data, await lockDirectory(logDirectory)];
  } catch (error) {
    await data.release();
    throw error;
  }
}

async function release(locks: readonly DirectoryLock[]): Promise<void> {
  for (const lock of locks) await lock.release();
}
