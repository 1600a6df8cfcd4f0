import { inheritRoles, inNewNamespace } from '@reeve/access';
import { eachLimited, ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { type AuditedCall, audited } from '@reeve/sdk-core/audit/audited';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReconnectingClient } from '@reeve/sdk-core/connection/reconnecting-client';
import type { Session } from '@reeve/sdk-core/connection/session-access';
import { requireKnownOptions, takeOptions } from '@reeve/sdk-core/options/known-options';
import { invalidArgument, quoteValue } from '@reeve/sdk-core/submit/argument-checks';
import { countUnfinished } from '@reeve/sdk-core/waiting/bucket-sample';
import {
  addFolders,
  addPlainFolders,
  type BoundsChange,
  NamespaceStore,
  type StoredNamespace,
} from '@reeve/task-store';
import {
  isNamespaceName,
  Layout,
  NAMESPACE_DEFAULT,
  NAMESPACE_NAME_RULE,
  type NamespaceBounds,
  type NamespaceRecord,
  namespaceAt,
  namespaceRoot,
} from '@reeve/tasks';
import type { NamespaceLead } from '../query/overview.ts';
import { readLead } from './namespace-primaries.ts';
import { namesIn } from './remove-tree.ts';

/** A namespace and its current state. */
export interface NamespaceReport extends NamespaceLead {
  /** The root znode of the namespace. */
  readonly root: string;
  /** `deleting`: a deletion is running or was interrupted. Deleting it again resumes. */
  readonly phase: NamespaceRecord['phase'];
  /** The creation time in epoch milliseconds. Absent for the default namespace. */
  readonly createdAt?: number;
  readonly workers: number;
  /** The number of waiting and running tasks. */
  readonly unfinished: number;
  /** The quotas of the namespace. Unlimited by default. */
  readonly bounds?: NamespaceBounds;
}

/** The result of `create`. */
export interface CreatedNamespace extends NamespaceReport {
  /** `unchanged`: the namespace already existed. */
  readonly result: 'created' | 'unchanged';
}

/** Options for deleting a namespace. */
export interface DeleteNamespaceOptions extends CallOptions {
  /** The name of the namespace again, as a guard against deleting the wrong one. */
  readonly confirm: string;
}

const READS_IN_FLIGHT = 8;

/** Manages namespaces. Each has its own tasks, workers and schedules. All methods are idempotent. */
export class Namespaces {
  readonly #connection: ReconnectingClient;
  readonly #root: string;

  constructor({ connection, layout }: Session) {
    this.#connection = connection;
    this.#root = namespaceAt(layout.root)?.root ?? layout.root;
  }

  /**
   * Creates a namespace. Does nothing if it exists, so an application can call this on every start.
   *
   * @example
   * await reeve.namespaces.create('images');
   * const images = await connect({ namespace: 'images' });
   */
  async create(name: string, given?: CallOptions): Promise<CreatedNamespace> {
    const options = takeOptions(given, 'namespaces.create()');
    checkName(name);
    const create = async (client: Coordination, request: RequestOptions): Promise<CreatedNamespace> => {
      const store = new NamespaceStore(client, this.#root, request);
      const result = (await store.read(name)) === undefined ? await this.#createNew(client, name, request) : 'exists';
      const stored = await store.existing(name);
      if (stored.record.roles === 'to_inherit') {
        await this.#addFolders(client, name);
        await inheritRoles(client, { from: this.#root, to: this.#rootOf(name), others: 'keep' }, request);
        await store.rolesInherited(name);
      }
      const report = await this.#buildReport(client, stored, request);
      return { ...report, result: result === 'created' ? 'created' : 'unchanged' };
    };
    const isChange = ({ result }: CreatedNamespace) => result === 'created';
    return this.#audited({ ...describeCall('create', name), isChange }, () => this.#connection.run(create, options));
  }

  /** Lists all namespaces, starting with the default one. */
  async list(given?: CallOptions): Promise<readonly NamespaceReport[]> {
    const options = takeOptions(given, 'namespaces.list()');
    return this.#connection.run(async (client, request) => {
      const store = new NamespaceStore(client, this.#root, request);
      const names = await store.names();
      const found = new Map<string, NamespaceReport>();
      await eachLimited(names, READS_IN_FLIGHT, async (name) => {
        // Hides the namespaces that the caller may not read.
        const stored = await store.read(name).catch(ignoreCodes('no_auth'));
        if (stored !== undefined) found.set(name, await this.#buildReport(client, stored, request));
      });
      return names.flatMap((name) => found.get(name) ?? []);
    }, options);
  }

  /** Returns one namespace. Rejects with `namespace_unknown`. */
  async get(name: string, given?: CallOptions): Promise<NamespaceReport> {
    const options = takeOptions(given, 'namespaces.get()');
    checkName(name);
    return this.#connection.run(async (client, request) => {
      const store = new NamespaceStore(client, this.#root, request);
      return this.#buildReport(client, await store.known(name), request);
    }, options);
  }

  /**
   * Sets the quotas for tasks, bytes and workers. Omitted limits are unchanged, and `null` removes a limit.
   *
   * @example
   * await reeve.namespaces.limit('images', { tasks: 100_000, workers: 20 });
   */
  async limit(name: string, bounds: BoundsChange, given?: CallOptions): Promise<NamespaceReport> {
    const options = takeOptions(given, 'namespaces.limit()');
    checkName(name);
    if (name === NAMESPACE_DEFAULT) throw invalidArgument(`The "${name}" namespace cannot have limits.`);
    requireKnownOptions(bounds, { of: 'namespaces.limit()', known: ['tasks', 'bytes', 'workers'] });
    const change = { ...bounds };
    for (const [bound, max] of Object.entries(change)) {
      if (max === null || max === undefined || (Number.isSafeInteger(max) && max > 0)) continue;
      throw invalidArgument(`Invalid \`${bound}\` limit ${quoteValue(max)}: expected a positive integer or null.`);
    }
    await this.#audited({ ...describeCall('limit', name), about: { ...change } }, () =>
      this.#connection.run(
        (client, request) => new NamespaceStore(client, this.#root, request).limit(name, change),
        options,
      ),
    );
    return this.get(name, options);
  }

  /**
   * Deletes a namespace and all its data. Calling it again resumes an interrupted deletion. Rejects with
   * `namespace_busy` while it has unfinished tasks or workers.
   *
   * @example
   * await reeve.namespaces.delete('images', { confirm: 'images' });
   */
  async delete(name: string, given: DeleteNamespaceOptions): Promise<void> {
    const { confirm, ...options } = takeOptions(given, 'namespaces.delete()', ['confirm']);
    checkName(name);
    if (name === NAMESPACE_DEFAULT) throw invalidArgument(`The "${name}" namespace cannot be deleted.`);
    if (confirm !== name) {
      throw invalidArgument(`\`confirm\` must be the namespace name ${quoteValue(name)}; got ${quoteValue(confirm)}.`);
    }
    const { NamespaceRemoval } = await import('./namespace-removal.ts');
    const call = this.#connection.call(options);
    const place = { root: this.#root, namespace: name };
    try {
      await this.#connection.repeat(call, (client) => new NamespaceStore(client, this.#root, call.request).known(name));
      await this.#audited(describeCall('delete', name), () =>
        this.#connection.repeat(call, (client) => new NamespaceRemoval(client, place, call.request).run()),
      );
    } finally {
      call.dispose();
    }
  }

  #rootOf(namespace: string): string {
    return namespaceRoot({ root: this.#root, namespace });
  }

  async #createNew(session: Coordination, name: string, request: RequestOptions): Promise<'created' | 'exists'> {
    const roots = { from: this.#root, to: this.#rootOf(name) };
    const client = await inNewNamespace(session, roots, request);
    return new NamespaceStore(client, this.#root, request).create(name, async () => {
      await this.#addFolders(client, name);
      await inheritRoles(client, { ...roots, others: 'revoke' }, request);
    });
  }

  /** Creates the znodes that a master would add, so that the namespace is usable before a master takes it over. */
  async #addFolders(client: Coordination, namespace: string): Promise<void> {
    const root = this.#rootOf(namespace);
    const [{ SchedulePaths }, { FleetPaths }] = await Promise.all([
      import('@reeve/schedules'),
      import('@reeve/fleets'),
    ]);
    await addFolders(client, new SchedulePaths(root).folders);
    await addPlainFolders(client, new FleetPaths(root).folders);
  }

  async #buildReport(client: Coordination, stored: StoredNamespace, request: RequestOptions): Promise<NamespaceReport> {
    const { name, record, createdAt } = stored;
    const root = this.#rootOf(name);
    const layout = new Layout(root);
    const [lead, workers = [], unfinished] = await Promise.all([
      readLead(client, { root: this.#root, namespace: name }, request),
      namesIn(client, layout.workers, request),
      countUnfinished(client, { layout, request }),
    ]);
    return {
      ...lead,
      root,
      phase: record.phase,
      ...(record.bounds !== undefined && { bounds: record.bounds }),
      ...(createdAt !== undefined && { createdAt }),
      workers: workers.length,
      unfinished,
    };
  }

  #audited<T>(call: AuditedCall<NoInfer<T>>, change: () => Promise<T>): Promise<T> {
    return audited({ connection: this.#connection, layout: new Layout(this.#root), mayBeForeign: true }, call, change);
  }
}

function describeCall(verb: 'create' | 'limit' | 'delete', name: string) {
  return { action: `namespace.${verb}`, call: `namespaces.${verb}()`, object: `namespace:${name}` } as const;
}

/** @throws ReeveError `invalid_argument` */
function checkName(name: unknown): void {
  if (!isNamespaceName(name))
    throw invalidArgument(`Invalid namespace name ${quoteValue(name)}: use ${NAMESPACE_NAME_RULE}.`);
}
