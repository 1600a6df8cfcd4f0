import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { identifyProcess, isAlive, type ProcessIdentity } from '@reeve/agent/process-identity';
import { codeOf, type Logger, messageOf } from '@reeve/base';
import { readKernelFile, signalGroup } from '@reeve/base/platform';
import { PRIVATE_FILE } from '@reeve/base/private-files';
import { sleep } from '@reeve/base/timers';
import { refusal } from '@reeve/command/cli-error';
import { readTextSync } from '@reeve/command/input/text-input';
import { createFile } from '@reeve/command/processes/make-data-directory';
import { type DirectoryLock, lockDirectory } from '@reeve/storage/lock';

/** The children of a killed supervisor stop by themselves. They get this long before the next one kills them. */
const ORPHAN_GRACE_MS = 2_000;
const KILL_MS_MAX = 5_000;
const POLL_MS = 20;
const TOKEN_BYTES = 32;

interface ChildRecord {
  /**
   * Identifies the boot, container and directory. Process ids and start times repeat after a reboot or in another
   * container.
   */
  readonly system: string;
  readonly children: readonly ProcessIdentity[];
}

/** The supervisor's own files, in `serve` under the data directory. */
export class StateDirectory {
  readonly #directory: string;
  readonly #lock: DirectoryLock;

  private constructor(directory: string, lock: DirectoryLock) {
    this.#directory = directory;
    this.#lock = lock;
  }

  /**
   * Locks the directory against a second server. The coordinator's own lock is not enough, because it is released
   * during a restart. @throws CliError `refused`
   */
  static async lock(dataDir: string): Promise<StateDirectory> {
    const directory = join(dataDir, 'serve');
    try {
      return new StateDirectory(directory, await lockDirectory(directory, () => true));
    } catch (error) {
      if (codeOf(error) !== 'directory_locked') {
        throw refusal(
          `Cannot use ${dataDir}: ${messageOf(error)}`,
          'Check its permissions, or choose another directory.',
        );
      }
      throw refusal(`Another "reeve serve" is using ${dataDir}`, 'Stop it, or choose another --data-dir.');
    }
  }

  get metricsTokenFile(): string {
    return join(this.#directory, 'metrics-token');
  }

  /** Generates the token at the first start. */
  readMetricsToken(): string {
    createFile(this.metricsTokenFile, `${randomBytes(TOKEN_BYTES).toString('hex')}\n`);
    return readTextSync(this.metricsTokenFile).trim();
  }

  /** Lets the next supervisor find the children, if this one is killed. */
  recordChildren(pids: readonly number[]): void {
    const record: ChildRecord = {
      system: identifySystem(this.#directory),
      children: pids.flatMap((pid) => identifyProcess(pid) ?? []),
    };
    try {
      rmSync(this.#childFile, { force: true });
      writeFileSync(this.#childFile, JSON.stringify(record), { ...PRIVATE_FILE, flag: 'wx' });
    } catch {
      // A full disk must not stop the service.
    }
  }

  /** Frees the ports and locks that the children of a killed supervisor still hold. */
  async endOrphans(logger: Logger): Promise<void> {
    const orphans = await waitForExit(this.#readChildren(), ORPHAN_GRACE_MS);
    for (const { pid } of orphans) {
      logger.warn({ event: 'orphan_killed', orphanPid: pid }, 'killing a component that an earlier server left behind');
      signalGroup(pid, 'SIGKILL');
    }
    await waitForExit(orphans, KILL_MS_MAX);
  }

  release(): Promise<void> {
    return this.#lock.release();
  }

  get #childFile(): string {
    return join(this.#directory, 'children.json');
  }

  #readChildren(): readonly ProcessIdentity[] {
    try {
      const { system, children } = JSON.parse(readFileSync(this.#childFile, 'utf8')) as ChildRecord;
      // Ignore a record from another system or directory. In a copy of a running server's directory, it names live
      // children of that server.
      return system === identifySystem(this.#directory) ? children : [];
    } catch {
      return [];
    }
  }
}

function identifySystem(directory: string): string {
  const { dev, ino } = statSync(directory);
  const init = identifyProcess(1)?.started;
  return [readKernelFile('/proc/sys/kernel/random/boot_id').trim(), init, dev, ino].join(' ');
}

/** Returns the processes that are still alive after `ms`. */
async function waitForExit(processes: readonly ProcessIdentity[], ms: number): Promise<readonly ProcessIdentity[]> {
  const giveUpAt = performance.now() + ms;
  while (processes.some(isAlive) && performance.now() < giveUpAt) await sleep(POLL_MS);
  return processes.filter(isAlive);
}
