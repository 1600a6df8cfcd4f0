import { codeOf } from '@reeve/base';
import type { Coordination, ReadResult, TransactionPart } from '@reeve/client';
import { readAll } from '@reeve/task-store';
import { decodeRecord, encodeRecord, type Records } from './codec.ts';
import type { AgentRecord, FleetRecord, FleetState, HostRecord } from './fleet.ts';
import { type FleetFolder, FleetPlaces } from './paths.ts';

/** A fleet as it is stored. */
export interface StoredFleet {
  readonly name: string;
  readonly record: FleetRecord;
  readonly version: number;
  readonly state: FleetState;
}

/** A machine on which workers of fleets can run, or could. */
export interface StoredHost {
  readonly host: string;
  /** Missing while its agent is away. */
  readonly agent?: AgentRecord;
  readonly drain?: HostRecord['drain'];
}

/**
 * What came of a write. `not_initialised`: no master of this release has run below this root. `still_planned`: a fleet with
 * this name was deleted, and no primary has seen that yet.
 */
export type FleetWritten = 'written' | 'changed_meanwhile' | 'not_initialised' | 'still_planned';

/** Fleets and hosts as znodes, for whoever asks for them. */
export class FleetStore {
  readonly #client: Coordination;
  readonly #places: FleetPlaces;

  constructor(client: Coordination, root: string) {
    this.#client = client;
    this.#places = new FleetPlaces(root);
  }

  /** All fleets, by name. */
  async fleets(): Promise<readonly StoredFleet[]> {
    return this.#fleets(await this.#names('fleets'));
  }

  async fleet(name: string): Promise<StoredFleet | undefined> {
    return (await this.#fleets([name]))[0];
  }

  /** Writes a fleet over the version that was read, or as a new one. */
  async write(name: string, record: FleetRecord, before: StoredFleet | undefined): Promise<FleetWritten> {
    // Revisions are counted anew: its workers would be taken for those of the new one.
    if (before === undefined && (await this.#isPlanned(name))) return 'still_planned';
    const path = this.#places.path('fleets', name);
    const data = encodeRecord('fleet', record);
    return this.#try(
      before === undefined ? { op: 'create', path, data } : { op: 'setData', path, data, version: before.version },
    );
  }

  /** Deletes a fleet: its workers end when their tasks have. */
  remove({ name, version }: StoredFleet): Promise<FleetWritten> {
    return this.#try({ op: 'delete', path: this.#places.path('fleets', name), version });
  }

  /** All hosts whose agent is there, that have workers all the same, or that are drained. */
  async hosts(): Promise<readonly StoredHost[]> {
    const names = await Promise.all([this.#names('agents'), this.#names('host-plans'), this.#names('hosts')]);
    const hosts = [...new Set(names.flat())].toSorted();
    const folders = ['agents', 'hosts', 'host-plans'] as const;
    const paths = hosts.flatMap((host) => folders.map((folder) => this.#places.path(folder, host)));
    const found = await readAll(this.#client, paths);
    return hosts.flatMap((host, at): readonly StoredHost[] => {
      const agent = recordOf('agent', found[3 * at]);
      const drain = recordOf('host', found[3 * at + 1])?.drain;
      const workers = recordOf('host plan', found[3 * at + 2])?.workers ?? [];
      if (agent === undefined && drain === undefined && workers.length === 0) return [];
      return [{ host, ...(agent && { agent }), ...(drain && { drain }) }];
    });
  }

  /** Says from when to when nothing is to run on these hosts; `undefined`: they are used again. All at once. */
  async drain(hosts: readonly string[], drain: HostRecord['drain']): Promise<FleetWritten> {
    const known = new Set(await this.#names('hosts'));
    const parts = hosts.flatMap((host): readonly TransactionPart[] => {
      const path = this.#places.path('hosts', host);
      if (drain === undefined) return known.has(host) ? [{ op: 'delete', path }] : [];
      const data = encodeRecord('host', { drain });
      return [known.has(host) ? { op: 'setData', path, data } : { op: 'create', path, data }];
    });
    return parts.length === 0 ? 'written' : this.#try(...parts);
  }

  /** The token that agents and workers want to hear from whoever asks them: `fresh` where there was none. */
  async ensureToken(fresh: string): Promise<string> {
    const known = await this.token();
    if (known !== undefined) return known;
    try {
      await this.#client.create(this.#places.token, Buffer.from(fresh));
      return fresh;
    } catch (error) {
      if (codeOf(error) !== 'node_exists') throw error;
      return String((await this.#client.getData(this.#places.token)).data);
    }
  }

  /** What agents want to hear from whoever asks them; undefined while there never was one. */
  async token(): Promise<string | undefined> {
    const [found] = await this.#client.multiRead([{ op: 'getData', path: this.#places.token }]);
    return found !== undefined && 'data' in found ? String(found.data) : undefined;
  }

  /** Those of these that are there. */
  async #fleets(names: readonly string[]): Promise<readonly StoredFleet[]> {
    const folders = ['fleets', 'fleet-states'] as const;
    const paths = names.flatMap((name) => folders.map((folder) => this.#places.path(folder, name)));
    const found = await readAll(this.#client, paths);
    return names.flatMap((name, at): readonly StoredFleet[] => {
      const [fleet, state] = [found[2 * at], found[2 * at + 1]];
      if (fleet === undefined || !('data' in fleet)) return [];
      const record = decodeRecord('fleet', fleet.data);
      return [{ name, record, version: fleet.stat.version, state: recordOf('fleet state', state) ?? {} }];
    });
  }

  async #isPlanned(fleet: string): Promise<boolean> {
    const hosts = await this.#names('host-plans');
    const plans = await readAll(
      this.#client,
      hosts.map((host) => this.#places.path('host-plans', host)),
    );
    return plans.some((plan) => recordOf('host plan', plan)?.workers.some((worker) => worker.fleet === fleet));
  }

  async #names(folder: FleetFolder): Promise<readonly string[]> {
    const [found] = await this.#client.multiRead([{ op: 'getChildren', path: this.#places.folder(folder) }]);
    return found !== undefined && 'children' in found ? found.children.toSorted() : [];
  }

  async #try(...parts: readonly TransactionPart[]): Promise<FleetWritten> {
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

function recordOf<Name extends keyof Records>(name: Name, result: ReadResult | undefined): Records[Name] | undefined {
  return result !== undefined && 'data' in result ? decodeRecord(name, result.data) : undefined;
}
