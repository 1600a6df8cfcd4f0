import { randomBytes } from 'node:crypto';
import type { AccessRules } from '@reeve/access';
import { codeOf, ignoreCodes, type Logger, messageOf } from '@reeve/base';
import type { CertificateExpiry } from '@reeve/base/certificates';
import type { Coordination, Watch } from '@reeve/client';
import { countRunning, HistoryStore, NamespaceStore, readAll } from '@reeve/task-store';
import {
  type BlobStoreProblem,
  encodeHistoryRecord,
  HistoryLayout,
  type HistoryServerRecord,
  Layout,
  NAMESPACE_DEFAULT,
  namespaceRoot,
} from '@reeve/tasks';

/** This process's registration in a namespace. */
export interface Registration {
  /** The czxid of the cursor's znode. */
  readonly origin: number;
}

export interface RegistrarOptions {
  readonly client: Coordination;
  readonly access: AccessRules;
  readonly root: string;
  readonly record: HistoryServerRecord;
  /** Returns the certificate that this process serves. */
  readonly readCertificate?: (() => CertificateExpiry | undefined) | undefined;
  readonly logger: Logger;
  /** Called when the record of a namespace changes: it has inherited its roles, or is being deleted. */
  readonly onChanged: () => void;
}

/** Creates the history znodes of every namespace, and registers one session in each. */
export class Registrar {
  readonly registrations = new Map<string, Registration>();
  /** The next `reconcile` publishes it with the registrations. */
  blobProblem: BlobStoreProblem | undefined;
  readonly #options: RegistrarOptions;
  readonly #refused = new Set<string>();
  readonly #watches = new Map<string, Watch>();

  constructor(options: RegistrarOptions) {
    this.#options = options;
  }

  /** Idempotent. Calls must not overlap. */
  async reconcile(): Promise<void> {
    const { client, root, logger, onChanged } = this.#options;
    const store = new NamespaceStore(client, root);
    const names = await store.names();
    for (const name of this.registrations.keys()) if (!names.includes(name)) this.registrations.delete(name);
    for (const [name, watch] of this.#watches) {
      if (names.includes(name)) continue;
      this.#watches.delete(name);
      await watch.close();
    }
    for (const name of names) {
      try {
        if (name !== NAMESPACE_DEFAULT && !this.#watches.has(name)) {
          this.#watches.set(
            name,
            await client.watch(namespaceRoot({ root, namespace: name }), 'persistent', onChanged),
          );
        }
        const record = (await store.read(name))?.record;
        // Znodes that are created before the roles are inherited would be open to everyone.
        if (record?.phase === 'in_use' && record.roles === undefined) await this.#register(name);
        else this.registrations.delete(name);
        this.#refused.delete(name);
      } catch (error) {
        if (name === NAMESPACE_DEFAULT || client.state !== 'connected') throw error;
        this.registrations.delete(name);
        // A missing znode means that the namespace is being deleted.
        if (this.#refused.has(name) || codeOf(error) === 'no_node') continue;
        this.#refused.add(name);
        logger.warn(
          { event: 'history_namespace_skipped', namespace: name, reason: messageOf(error) },
          'cannot register in a namespace; its tasks are not archived',
        );
      }
    }
  }

  async #register(name: string): Promise<void> {
    const { client, access } = this.#options;
    const certificate = this.#options.readCertificate?.();
    const record = encodeHistoryRecord({ ...this.#options.record, blobProblem: this.blobProblem, certificate });
    const root = namespaceRoot({ root: this.#options.root, namespace: name });
    const paths = new HistoryLayout(root);
    const own = `${paths.servers}/${client.sessionId}`;
    const folders = [
      paths.cursor,
      paths.horizon,
      paths.gaps,
      paths.erasures,
      ...(name === NAMESPACE_DEFAULT ? [paths.archivers] : []),
    ];
    const { blobs } = new Layout(root);
    const read = () => readAll(client, [paths.token, ...folders, paths.auditToken, blobs, own]);
    let results = await read();
    if (results.some(({ ok }) => !ok)) {
      await access.follow(client, root);
      const create = (path: string, data: Buffer | null = null) =>
        client.create(path, data).catch(ignoreCodes('node_exists'));
      await create(paths.folder);
      for (const token of [paths.token, paths.auditToken])
        await create(token, Buffer.from(randomBytes(32).toString('hex')));
      await create(blobs, encodeHistoryRecord({ tree: randomBytes(6).toString('hex'), bytes: 0 }));
      // Create `servers` last, because readers take it as the sign that the other znodes exist.
      for (const path of [...folders, paths.servers]) await create(path);
      await client.create(own, record, { mode: 'ephemeral' }).catch(ignoreCodes('node_exists'));
      await this.#rememberStandby(root);
      results = await read();
    }
    const znodes = results.map((result) => ('data' in result ? result : undefined));
    // The master role may replace a registration, but not write to it.
    if (znodes.at(-1)?.data?.equals(record) === false) {
      await client.multi([
        { op: 'delete', path: own },
        { op: 'create', path: own, data: record, mode: 'ephemeral' },
      ]);
    }
    const [token, cursor] = znodes;
    if (!token?.data || cursor === undefined) return void this.registrations.delete(name);
    const origin = cursor.stat.czxid;
    if (this.registrations.get(name)?.origin !== origin) this.registrations.set(name, { origin });
  }

  /**
   * Records that two processes have run together, so that the loss of one is reported later. Not needed if the expected
   * number is configured.
   */
  async #rememberStandby(root: string): Promise<void> {
    const { client, record } = this.#options;
    if (record.database === 'sqlite' || record.expectedProcesses !== undefined) return;
    const state = await new HistoryStore(client, root).read();
    if (state === undefined || state.hadStandby || countRunning(state) < 2) return;
    await client.create(new HistoryLayout(root).standby, null).catch(ignoreCodes('node_exists'));
  }
}
