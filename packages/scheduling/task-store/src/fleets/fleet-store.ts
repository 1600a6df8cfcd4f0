import { chunk, codeOf, ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import {
  decodeRecord,
  encodeRecord,
  type FleetFolder,
  FleetPaths,
  type FleetRecord,
  type FleetState,
  type HostRecord,
  type HostReport,
  tryDecodeRecord,
} from '@reeve/fleets';
import { decodeCounts, Layout, type PinCount } from '@reeve/tasks';
import { listSmall, readAll, readZnode, toZnode } from '../reads/read-records.ts';

export interface StoredFleet {
  readonly name: string;
  readonly record: FleetRecord;
  readonly version: number;
  readonly state: FleetState;
}

export type StoredHost = HostReport;

/**
 * The result of a write. `not_initialised`: no master of this version has run under this root. `still_planned`: a fleet
 * with this name was deleted, and no primary has processed the deletion yet.
 */
export type FleetWriteResult = 'written' | 'changed_meanwhile' | 'not_initialised' | 'still_planned';

/** Reads and writes the znodes of fleets and hosts. */
export class FleetStore {
  readonly #client: Coordination;
  readonly #paths: FleetPaths;
  readonly #layout: Layout;

  constructor(client: Coordination, root: string) {
    this.#client = client;
    this.#paths = new FleetPaths(root);
    this.#layout = new Layout(root);
  }

  /** Lists all fleets, sorted by name. */
  async fleets(): Promise<readonly StoredFleet[]> {
    return this.#fleets(await this.#names('fleets'));
  }

  /** The name may be a user's text, so it becomes a path only if the folder lists it. */
  async fleet(name: string): Promise<StoredFleet | undefined> {
    const listed = (await this.#names('fleets')).filter((one) => one === name);
    return (await this.#fleets(listed))[0];
  }

  /** Reads only the observed state of each fleet, by name. */
  async states(): Promise<ReadonlyMap<string, FleetState>> {
    const names = await this.#names('fleet-states');
    const found = await this.#read(['fleet-states'], names);
    return new Map(found.map(([name, state]) => [name, (state && tryDecodeRecord('fleet state', state.data)) ?? {}]));
  }

  /** Creates a fleet, or updates it if it still has the version in `before`. */
  async write(name: string, record: FleetRecord, before: StoredFleet | undefined): Promise<FleetWriteResult> {
    // Revision numbers restart at 1, so the old fleet's workers would be mistaken for the new one's.
    if (before === undefined && (await this.#isPlanned(name))) return 'still_planned';
    const path = this.#paths.path('fleets', name);
    const data = encodeRecord('fleet', record);
    return this.#commit(
      before === undefined ? { op: 'create', path, data } : { op: 'setData', path, data, version: before.version },
    );
  }

  /** Deletes a fleet. Its workers exit after finishing their tasks. */
  remove({ name, version }: StoredFleet): Promise<FleetWriteResult> {
    return this.#commit({ op: 'delete', path: this.#paths.path('fleets', name), version });
  }

  /** Lists the hosts that have an agent or planned workers, or are drained. */
  async hosts(): Promise<readonly StoredHost[]> {
    const names = await Promise.all([this.#names('agents'), this.#names('host-plans'), this.#names('hosts')]);
    const hosts = [...new Set(names.flat())].toSorted();
    const found = await this.#read(['agents', 'hosts', 'host-plans'], hosts);
    return found.flatMap(([host, ofAgent, ofHost, ofPlan]): readonly StoredHost[] => {
      const agent = ofAgent && decodeRecord('agent', ofAgent.data);
      const drain = ofHost && decodeRecord('host', ofHost.data).drain;
      const { workers: planned = [], retired = [] } = ofPlan ? decodeRecord('host plan', ofPlan.data) : {};
      // As for the planner, a registered worker is healthy while no agent reports otherwise.
      const workers = [
        ...planned.map((worker) => ({ ...worker, phase: 'healthy' as const })),
        ...retired.map((worker) => ({ ...worker, phase: 'stopping' as const })),
      ];
      if (agent === undefined && drain === undefined && workers.length === 0) return [];
      const offline = agent === undefined && workers.length > 0 && { offlineWorkers: workers };
      return [{ host, ...(agent && { agent }), ...(drain && { drain }), ...offline }];
    });
  }

  /** Drains the hosts in one transaction, or resumes them if `drain` is undefined. */
  async drain(hosts: readonly string[], drain: HostRecord['drain']): Promise<FleetWriteResult> {
    const known = new Set(await this.#names('hosts'));
    const parts = hosts.flatMap((host): readonly TransactionPart[] => {
      const path = this.#paths.path('hosts', host);
      if (drain === undefined) return known.has(host) ? [{ op: 'delete', path }] : [];
      const data = encodeRecord('host', { drain });
      return [known.has(host) ? { op: 'setData', path, data } : { op: 'create', path, data }];
    });
    return parts.length === 0 ? 'written' : this.#commit(...parts);
  }

  /** Returns the unfinished pinned tasks, as the primary last counted them. */
  async pins(): Promise<readonly PinCount[]> {
    const counts = await readZnode(this.#client, this.#layout.counts);
    return (counts && decodeCounts(counts.data)?.pins) ?? [];
  }

  /** Returns the fleet token, storing `fresh` if there is none yet. */
  async ensureToken(fresh: string): Promise<string> {
    const known = await this.token();
    if (known !== undefined) return known;
    const created = await this.#client.create(this.#paths.token, Buffer.from(fresh)).catch(ignoreCodes('node_exists'));
    return created === undefined ? String((await this.#client.getData(this.#paths.token)).data) : fresh;
  }

  /** Returns the fleet token, or undefined if none has been created. */
  async token(options?: RequestOptions): Promise<string | undefined> {
    const znode = await readZnode(this.#client, this.#paths.token, options);
    return znode && String(znode.data);
  }

  /** Reads the named fleets, skipping those that do not exist. */
  async #fleets(names: readonly string[]): Promise<readonly StoredFleet[]> {
    return (await this.#read(['fleets', 'fleet-states'], names)).flatMap(([name, fleet, observed]) => {
      if (fleet === undefined) return [];
      const record = decodeRecord('fleet', fleet.data);
      const state = observed ? decodeRecord('fleet state', observed.data) : {};
      return { name, record, version: fleet.stat.version, state };
    });
  }

  async #isPlanned(fleet: string): Promise<boolean> {
    return (await this.#read(['host-plans'], await this.#names('host-plans'))).some(([, plan]) => {
      const { workers = [], checks = [] } = plan ? decodeRecord('host plan', plan.data) : {};
      return [...workers, ...checks].some((planned) => planned.fleet === fleet);
    });
  }

  async #names(folder: FleetFolder): Promise<readonly string[]> {
    const [names = []] = await listSmall(this.#client, [this.#paths.folder(folder)]);
    return names.toSorted();
  }

  /** Returns each name, followed by its znode in each of the folders. */
  async #read(folders: readonly FleetFolder[], names: readonly string[]) {
    const paths = names.flatMap((name) => folders.map((folder) => this.#paths.path(folder, name)));
    const znodes = (await readAll(this.#client, paths)).map(toZnode);
    return chunk(znodes, folders.length).map((own, at) => [names[at] as string, ...own] as const);
  }

  async #commit(...parts: readonly TransactionPart[]): Promise<FleetWriteResult> {
    try {
      await this.#client.multi(parts);
      return 'written';
    } catch (error) {
      const code = codeOf(error);
      if (code === 'no_node' && parts.some(({ op }) => op === 'create')) return 'not_initialised';
      if (code === 'no_node' || code === 'node_exists' || code === 'bad_version') return 'changed_meanwhile';
      throw error;
    }
  }
}
