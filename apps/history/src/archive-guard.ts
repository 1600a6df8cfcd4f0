import { randomBytes } from 'node:crypto';
import type { AccessRules } from '@reeve/access';
import type { Coordination } from '@reeve/client';
import { updateBlobRecord } from '@reeve/task-store';
import { type BlobStoreRecord, decodeHistoryRecord, Layout, NAMESPACE_DEFAULT, namespaceRoot } from '@reeve/tasks';
import type { Driver } from './database/driver.ts';
import { HistoryReader } from './database/history-reader.ts';
import type { HistoryWriter } from './database/history-writer.ts';
import { HistoryError } from './history-error.ts';

const REQUEST = { timeoutMs: 5_000 };

export interface ArchiveGuardOptions {
  readonly client: Coordination;
  readonly access: AccessRules;
  readonly driver: Driver;
  /** The cluster root. */
  readonly root: string;
  /** The tree id of a cluster that the operator has given the archive to. */
  readonly confirmedCluster: string | undefined;
}

/**
 * Binds an archive to the roles under which it was written. Coordinators that start empty, or from a backup without
 * roles, let anyone become their operator, and so must not expose the archive. Once there are roles, the tree and the
 * database share a random value, which such coordinators lack.
 */
export class ArchiveGuard {
  readonly #options: ArchiveGuardOptions;

  constructor(options: ArchiveGuardOptions) {
    this.#options = options;
  }

  hasRoles(namespace: string): boolean {
    return this.#options.access.areInEffect(this.#toLayout(namespace).root);
  }

  /** @throws HistoryError `database_conflict` if this cluster may neither read nor change the namespace's archive */
  async check(namespace: string): Promise<void> {
    const stored = await new HistoryReader(this.#options.driver, namespace).readGuard();
    if (stored === undefined || stored === (await this.#read(namespace))?.guard) return;
    const cluster = (await this.#read(NAMESPACE_DEFAULT))?.tree;
    if (cluster !== undefined && cluster === this.#options.confirmedCluster) return;
    const fix = `Restore a later backup, or check the roles and restart history with --confirm-cluster ${cluster}`;
    throw new HistoryError(
      { code: 'database_conflict' },
      `roles protected the archive, and the coordinators have since started empty or from an older backup. ${fix}`,
    );
  }

  /** Like `check`, and then binds the archive to the current roles, if there are any. Idempotent. */
  async bind(namespace: string, writer: HistoryWriter): Promise<void> {
    await this.check(namespace);
    const record = await this.#read(namespace);
    if (record === undefined) return;
    const guard = record.guard ?? (this.hasRoles(namespace) ? randomBytes(16).toString('hex') : undefined);
    if (guard !== record.guard)
      await updateBlobRecord(this.#options.client, this.#toLayout(namespace), () => ({ guard }));
    if (guard !== (await new HistoryReader(this.#options.driver, namespace).readGuard()))
      await writer.saveGuard(namespace, guard);
  }

  /** Unlike history's own folder, this znode outlives `reeve history disable`. */
  async #read(namespace: string): Promise<BlobStoreRecord | undefined> {
    const { data } = await this.#options.client.getData(this.#toLayout(namespace).blobs, REQUEST);
    return decodeHistoryRecord('blobs', data);
  }

  #toLayout(namespace: string): Layout {
    return new Layout(namespaceRoot({ root: this.#options.root, namespace }));
  }
}
