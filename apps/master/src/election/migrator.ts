import { type Clock, codeOf, type Logger, messageOf } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import type { PrimaryStore } from '@reeve/task-store';
import { checkMigration, migrate } from '@reeve/task-store/migration';
import type { Layout } from '@reeve/tasks';

/** Waiting for other processes costs a few reads. */
const CHECK_AGAIN_MS = 250;
/** A migration reads every task. */
const RUN_AGAIN_MS = 5_000;

interface MigratorOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Migrates a namespace's data before a term, and logs its progress and what it waits for. */
export class Migrator {
  readonly #options: MigratorOptions;
  #lastReason: string | undefined;
  #hasRun = false;

  constructor(options: MigratorOptions) {
    this.#options = options;
  }

  /** Whether the last attempt got as far as taking over, so that this master appears as the primary. */
  get hasRun(): boolean {
    return this.#hasRun;
  }

  /** Returns whether the data has to be migrated. @throws TaskStoreError */
  check(): Promise<boolean> {
    this.#hasRun = false;
    return checkMigration(this.#options);
  }

  /** @throws TaskStoreError */
  async run(store: PrimaryStore): Promise<void> {
    const { client, layout, clock, logger } = this.#options;
    const startedAt = clock.now();
    this.#hasRun = true;
    const onStep = (step: string) =>
      logger.info({ event: 'migration_step', step }, 'migrating the stored data; tasks wait until that is done');
    await migrate({ client, layout, store, onStep });
    logger.info({ event: 'data_migrated', tookMs: clock.now() - startedAt }, 'migrated the stored data');
  }

  /** Returns when to try again if the error says that the migration has to wait, and logs each new reason. */
  findWaitMs(error: unknown): number | undefined {
    if (codeOf(error) !== 'migration_blocked') return undefined;
    const reason = messageOf(error);
    if (reason !== this.#lastReason)
      this.#options.logger.warn({ event: 'migration_blocked', reason }, 'cannot migrate the stored data; tasks wait');
    this.#lastReason = reason;
    return this.#hasRun ? RUN_AGAIN_MS : CHECK_AGAIN_MS;
  }
}
