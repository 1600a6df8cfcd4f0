import { codeOf } from '@reeve/base';
import type { Coordination, ReadResult, RequestOptions, TransactionPart } from '@reeve/client';
import {
  decodeRecord,
  encodeRecord,
  type FleetFolder,
  FleetPaths,
  type FleetRecord,
  type FleetState,
  type HostRecord,
  type HostReport,
  type Records,
  tryDecodeRecord,
} from '@reeve/fleets';
import { decodeCounts, Layout, type PinCount } from '@reeve/tasks';
import { readAll } from '../reads/read-records.ts';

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

  async fleet(name: string): Promise<StoredFleet | undefined> {
    return (await this.#fleets([name]))[0];
  }

  /** Reads only the observed state of each fleet, by name. */
  async states(): Promise<ReadonlyMap<string, FleetState>> {
    const names = await this.#names('fleet-states');
    const found = await readAll(
      this.#client,
      names.map((name) => this.#paths.path('fleet-states', name)),
    );
    const states = found.map((one) => ('data' in one ? tryDecodeRecord('fleet state', one.data) : undefined));
    return new Map(names.map((name, at) => [name, states[at] ?? {}]));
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
    const folders = ['agents', 'hosts', 'host-plans'] as const;
    const paths = hosts.flatMap((host) => folders.map((folder) => this.#paths.path(folder, host)));
    const found = await readAll(this.#client, paths);
    return hosts.flatMap((host, at): readonly StoredHost[] => {
      const agent = decodeResult('agent', found[3 * at]);
      const drain = decodeResult('host', found[3 * at + 1])?.drain;
      const { workers: planned = [], retired = [] } = decodeResult('host plan', found[3 * at + 2]) ?? {};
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
    const [found] = await readAll(this.#client, [this.#layout.counts]);
    return (found !== undefined && 'data' in found ? decodeCounts(found.data)?.pins : undefined) ?? [];
  }

  /** Returns the fleet token, storing `fresh` if there is none yet. */
  async ensureToken(fresh: string): Promise<string> {
    const known = await this.token();
    if (known !== undefined) return known;
    try {
      await this.#client.create(this.#paths.token, Buffer.from(fresh));
      return fresh;
    } catch (error) {
      if (codeOf(error) !== 'node_exists') throw error;
      return String((await this.#client.getData(this.#paths.token)).data);
    }
  }

  /** Returns the fleet token, or undefined if none has been created. */
  async token(options?: RequestOptions): Promise<string | undefined> {
    const [found] = await this.#client.multiRead([{ op: 'getData', path: this.#paths.token }], options);
    return found !== undefined && 'data' in found ? String(found.data) : undefined;
  }

  /** Reads the named fleets, skipping those that do not exist. */
  async #fleets(names: readonly string[]): Promise<readonly StoredFleet[]> {
    const folders = ['fleets', 'fleet-states'] as const;
    const paths = names.flatMap((name) => folders.map((folder) => this.#paths.path(folder, name)));
    const found = await readAll(this.#client, paths);
    return names.flatMap((name, at): readonly StoredFleet[] => {
      const [fleet, state] = [found[2 * at], found[2 * at + 1]];
      if (fleet === undefined || !('data' in fleet)) return [];
      const record = decodeRecord('fleet', fleet.data);
      return [{ name, record, version: fleet.stat.version, state: decodeResult('fleet state', state) ?? {} }];
    });
  }

  async #isPlanned(fleet: string): Promise<boolean> {
    const hosts = await this.#names('host-plans');
    const plans = await readAll(
      this.#client,
      hosts.map((host) => this.#paths.path('host-plans', host)),
    );
    return plans.some((result) => {
      const { workers = [], checks = [] } = decodeResult('host plan', result) ?? {};
      return [...workers, ...checks].some((planned) => planned.fleet === fleet);
    });
  }

  async #names(folder: FleetFolder): Promise<readonly string[]> {
    const [found] = await this.#client.multiRead([{ op: 'getChildren', path: this.#paths.folder(folder) }]);
    return found !== undefined && 'children' in found ? found.children.toSorted() : [];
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

function decodeResult<Name extends keyof Records>(
  name: Name,
  result: ReadResult | undefined,
): Records[Name] | undefined {
  return result !== undefined && 'data' in result ? decodeRecord(name, result.data) : undefined;
}
