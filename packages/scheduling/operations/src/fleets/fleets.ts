import { randomBytes } from 'node:crypto';
import type { Coordination, RequestOptions } from '@reeve/client';
import {
  type FleetRevision,
  findPinnedRevisions,
  type HostDrain,
  type HostReport,
  isHostName,
  latestRevision,
  withRevision,
} from '@reeve/fleets';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import { MembershipReader } from '@reeve/sdk-core/waiting/membership-reader';
import { FleetStore, type FleetWriteResult, type StoredFleet } from '@reeve/task-store/fleets';
import { Layout } from '@reeve/tasks';

/** Maximum number of attempts when concurrent writes conflict. */
const TRIES = 5;
const TOKEN_BYTES = 32;

export type Fleet = Omit<StoredFleet, 'version'>;

/** A host that runs workers or an agent. */
export interface Host extends HostReport {
  /** The number of workers registered from this host. */
  readonly workers: number;
}

/** The tasks that are pinned to a release of a fleet, and lose their workers when it stops. */
export interface Stranded {
  readonly release: string;
  readonly tasks: number;
}

type NextRevision = Omit<FleetRevision, 'revision' | 'at'> | undefined;

/** An operator's queries and changes of the fleets and hosts of one namespace. */
export class Fleets {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #store: FleetStore;

  constructor(client: Coordination, root: string) {
    this.#client = client;
    this.#layout = new Layout(root);
    this.#store = new FleetStore(client, root);
  }

  list(): Promise<readonly Fleet[]> {
    return this.#store.fleets();
  }

  /** Reads only this fleet, so that an unreadable record of another one does not fail the call. */
  find(name: string): Promise<Fleet | undefined> {
    return this.#store.fleet(name);
  }

  /** Reads the hosts that have an agent or planned workers, or are drained. */
  readHostReports(): Promise<readonly HostReport[]> {
    return this.#store.hosts();
  }

  /** Lists the hosts, also those whose workers run without an agent. */
  async listHosts(request: RequestOptions = {}): Promise<readonly Host[]> {
    const [stored, workers] = await Promise.all([
      this.#store.hosts(),
      new MembershipReader(this.#client, this.#layout, request).workers(),
    ]);
    const placed = workers.flatMap(({ record }) => record?.host ?? []).filter(isHostName);
    const names = new Set([...stored.map(({ host }) => host), ...placed]);
    return [...names].toSorted().map((host) => ({
      ...(stored.find((known) => known.host === host) ?? { host }),
      workers: placed.filter((name) => name === host).length,
    }));
  }

  /** Drains the hosts in one transaction, or resumes them if `drain` is undefined. @throws ReeveError */
  drain(hosts: readonly string[], drain: HostDrain | undefined): Promise<void> {
    return retryOnConflict(() => this.#store.drain(hosts, drain));
  }

  /**
   * Appends the revision that `plan` returns, if any, and returns its number. After a concurrent change, `plan` runs again.
   *
   * @throws ReeveError
   */
  async revise(
    name: string,
    plan: (before: Fleet | undefined) => NextRevision | Promise<NextRevision>,
  ): Promise<number | undefined> {
    let revision: number | undefined;
    await retryOnConflict(async () => {
      const before = await this.#store.fleet(name);
      const next = await plan(before);
      const record = next && withRevision(before?.record, { ...next, at: Date.now() }, before?.state);
      revision = record && latestRevision(record).revision;
      return record === undefined ? 'written' : this.#store.write(name, record, before);
    });
    return revision;
  }

  /** Returns whether the fleet existed. Its workers exit after finishing their tasks. @throws ReeveError */
  async delete(name: string): Promise<boolean> {
    let fleet: StoredFleet | undefined;
    await retryOnConflict(async () => {
      fleet = await this.#store.fleet(name);
      return fleet === undefined ? 'written' : this.#store.remove(fleet);
    });
    return fleet !== undefined;
  }

  /** Call it before the fleet is deleted. */
  async findStranded(name: string): Promise<readonly Stranded[]> {
    const pins = await this.#store.pins();
    const pinned = pins.length === 0 ? undefined : findPinnedRevisions(await this.#store.fleets(), pins).get(name);
    return (pinned ?? []).map(({ release, tasks }) => ({ release, tasks }));
  }

  /** Returns the bearer token that agents and workers require for releases and logs. Creates it if there is none. */
  ensureToken(): Promise<string> {
    return this.#store.ensureToken(randomBytes(TOKEN_BYTES).toString('hex'));
  }
}

/** Repeats a read-modify-write until it succeeds without a conflict. */
async function retryOnConflict(write: () => Promise<FleetWriteResult>): Promise<void> {
  for (let tries = 1; tries <= TRIES; tries += 1) {
    const written = await write();
    if (written === 'written') return;
    if (written === 'not_initialised') {
      const advice = 'Start a master of this version with "reeve serve", "reeve master" or "reeve up".';
      throw new ReeveError({ code: 'not_initialised', advice }, 'Fleets are not initialized in this cluster.');
    }
    if (written === 'still_planned') {
      const advice = 'Try again once a master is primary. Check with "reeve masters".';
      throw new ReeveError({ code: 'refused', advice }, 'A deleted fleet with this name still has running workers.');
    }
  }
  throw new ReeveError({ code: 'refused', advice: 'Try again.' }, 'The update conflicted with concurrent changes.');
}
