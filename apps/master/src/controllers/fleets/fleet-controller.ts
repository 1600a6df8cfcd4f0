import { messageOf } from '@reeve/base';
import type { TransactionPart, Znode } from '@reeve/client';
import {
  decodeRecord,
  desiredCount,
  encodeRecord,
  FLEET_FOLDERS,
  type FleetFolder,
  FleetPaths,
  type FleetRevision,
  type FleetSteps,
  findReleaseName,
  isDrained,
  isSameState,
  isScaledToZero,
  isSwitchedOff,
  latestRevision,
  planHosts,
  type Records,
  toCoordinatorTime,
  withAutomaticRollback,
  workerName,
} from '@reeve/fleets';
import { readAll, toNames, toZnode } from '@reeve/task-store';
import { BaseController, type Controller, type TermParts, type Work } from '../controller.ts';
import { DemandMeter } from './demand-meter.ts';
import { toWorkload } from './workload.ts';

/** The autoscaling interval. */
const SCALE_MS = 15_000;
/** The minimum interval between the plans that changes of tasks cause. */
const RECOUNT_MS = 1_000;

const RECORDS = {
  fleets: 'fleet',
  'fleet-states': 'fleet state',
  hosts: 'host',
  'host-plans': 'host plan',
  agents: 'agent',
} as const satisfies Record<FleetFolder, keyof Records>;

type RecordIn<Folder extends FleetFolder> = Records[(typeof RECORDS)[Folder]];
type Known<Folder extends FleetFolder> = { readonly record: RecordIn<Folder>; readonly version: number };

type Place = { readonly folder: FleetFolder; readonly name: string };
type AllKnown = { readonly [Folder in FleetFolder]: Map<string, Known<Folder>> };

export type FleetControllerOptions = TermParts<'client' | 'layout' | 'store' | 'state' | 'clock' | 'logger'>;

/** Reconciles host plans with fleet specs during a primary's term. All of its state is in the tree. */
export class FleetController extends BaseController<FleetControllerOptions> implements Controller {
  readonly #paths = new FleetPaths(this.options.layout.root);
  readonly #known = Object.fromEntries(FLEET_FOLDERS.map((folder) => [folder, new Map()])) as AllKnown;
  readonly #demand = new DemandMeter(this.options.state);
  /** Paths to read again. */
  readonly #changed = new Set<string>();
  /** Fleets written by a newer release. Their workers are left unchanged. */
  readonly #unreadable = new Set<string>();
  #phase: 'to load' | 'idle' | 'busy' = 'to load';
  #isStale = true;
  #scaleAt = 0;
  /** When to plan for the tasks that have changed. */
  #recountAt: number | undefined;
  #plannedAt = 0;
  #missing: ReadonlyMap<string, number> = new Map();

  /** Number of workers per fleet that fit on no host. */
  get missing(): ReadonlyMap<string, number> {
    return this.#missing;
  }

  get dueAt(): number | undefined {
    if (this.#phase !== 'idle') return undefined;
    const dues = [...this.#known.hosts.values()].flatMap(({ record }) => record.drain?.until ?? []);
    if (this.#isScaled) dues.push(this.#scaleAt);
    if (this.#recountAt !== undefined) dues.push(this.#recountAt);
    for (const name of this.#known.fleets.keys()) {
      const until = this.#getState(name).watch?.until;
      if (until !== undefined && until > this.#plannedAt) dues.push(until);
    }
    return dues.length === 0 ? undefined : Math.min(...dues);
  }

  changed(path: string): void {
    if (this.#paths.locate(path) !== undefined) this.#changed.add(path);
    else if (path.startsWith(this.options.layout.workers)) this.#isStale = true;
    else if (path === this.options.layout.counts && this.#dependsOnTasks)
      this.#recountAt ??= this.options.clock.now() + RECOUNT_MS;
  }

  work(): Work | undefined {
    if (this.#phase === 'busy') return undefined;
    const isDue = (this.dueAt ?? Number.POSITIVE_INFINITY) <= this.options.clock.now();
    const hasChanges = this.#changed.size > 0 || (this.#isStale && this.#hasWork);
    if (this.#phase === 'idle' && !isDue && !hasChanges && !this.#needsWakeUp) return;
    // A worker whose record is unread would look lost, and leave the plan.
    if (this.options.state.workers.hasUnread) return undefined;
    const isNew = this.#phase === 'to load';
    this.#phase = 'busy';
    return async () => {
      if (isNew) await this.#load();
      await this.#readChanged();
      this.#isStale = false;
      this.#recountAt = undefined;
      if (this.#hasWork) await this.#write(this.#plan());
      this.#phase = 'idle';
    };
  }

  get #hasWork(): boolean {
    const { fleets, hosts } = this.#known;
    return fleets.size + hosts.size + this.#known['host-plans'].size + this.#known['fleet-states'].size > 0;
  }

  /** Whether a change of tasks can change a plan. */
  get #dependsOnTasks(): boolean {
    if (this.#known.fleets.size === 0) return false;
    const { state, clock } = this.options;
    const states = [...this.#known['fleet-states'].values()];
    if (states.some(({ record }) => (record.kept ?? record.watch?.dropped) !== undefined)) return true;
    const current = new Set(
      [...this.#known.fleets.values()]
        .map(({ record }) => latestRevision(record).spec)
        .filter((spec) => !isSwitchedOff(spec))
        .map(findReleaseName),
    );
    return state.census.findPins(clock.now())?.pins.some(({ release }) => !current.has(release)) ?? false;
  }

  get #isScaled(): boolean {
    return [...this.#known.fleets.values()].some(({ record }) => latestRevision(record).spec.scale !== undefined);
  }

  /** Whether a task waits for a fleet that is scaled to zero, which should not wait for the next autoscaling round. */
  get #needsWakeUp(): boolean {
    return [...this.#known.fleets].some(([name, { record }]) => {
      const { spec } = latestRevision(record);
      return isScaledToZero(spec, this.#getState(name)) && this.#demand.startable({ spec, agents: this.#agents }) > 0;
    });
  }

  get #agents(): readonly RecordIn<'agents'>[] {
    return [...this.#known.agents.values()].map(({ record }) => record);
  }

  async #load(): Promise<void> {
    const folders = this.#paths.folders.map((path) => ({ op: 'getChildren', path }) as const);
    const listed = await this.options.client.multiRead(folders);
    for (const [at, result] of listed.entries()) {
      for (const name of toNames(result)) this.#changed.add(`${this.#paths.folders[at]}/${name}`);
    }
  }

  async #readChanged(): Promise<void> {
    const paths = [...this.#changed];
    this.#changed.clear();
    const found = await readAll(this.options.client, paths);
    for (const [at, path] of paths.entries()) {
      const place = this.#paths.locate(path);
      const result = toZnode(found[at]);
      if (place === undefined) continue;
      this.#known[place.folder].delete(place.name);
      if (place.folder === 'fleets') this.#unreadable.delete(place.name);
      if (result !== undefined) this.#decode(place, result);
    }
  }

  #decode({ folder, name }: Place, { data, stat }: Znode): void {
    try {
      const read = decodeRecord(RECORDS[folder], data);
      const record = folder === 'hosts' ? toCoordinatorTime(read as RecordIn<'hosts'>, stat.mtime) : read;
      (this.#known[folder] as Map<string, unknown>).set(name, { record, version: stat.version });
    } catch (error) {
      if (folder === 'fleets') this.#unreadable.add(name);
      this.options.logger.warn(
        { event: 'fleet_record_unusable', record: RECORDS[folder], name, reason: messageOf(error) },
        'cannot read a fleet record; running workers are unaffected',
      );
    }
  }

  #plan(): FleetSteps {
    const now = this.options.clock.now();
    const { fleets, hosts, agents } = this.#known;
    const states = this.#known['fleet-states'];
    const scaled = this.#scale(now);
    const tasks = new Map([...this.options.state.workerLoads].map((load) => [workerName(load.worker), load.tasks]));
    const steps = planHosts({
      fleets: new Map([...fleets].map(([name, { record }]) => [name, { record, state: scaled.get(name) ?? {} }])),
      unreadable: this.#unreadable,
      plans: toRecords(this.#known['host-plans']),
      agents: toRecords(agents),
      drained: new Set([...hosts].flatMap(([host, { record }]) => (isDrained(record, now) ? [host] : []))),
      tasksOf: (name) => tasks.get(name),
      workload: toWorkload(this.options.state, now),
      now,
    });
    this.#plannedAt = now;
    this.#missing = steps.missing;
    // Autoscaling changes must be written too.
    const changed = [...scaled].filter(([name, state]) => !isSameState(state, states.get(name)?.record ?? {}));
    return { ...steps, states: new Map([...changed, ...steps.states]) };
  }

  /** Returns every fleet's state, with a new worker count where autoscaling is due. */
  #scale(now: number): ReadonlyMap<string, RecordIn<'fleet-states'>> {
    const isDue = now >= this.#scaleAt;
    const agents = this.#agents;
    const states = new Map<string, RecordIn<'fleet-states'>>();
    for (const [name, { record }] of this.#known.fleets) {
      const { spec } = latestRevision(record);
      const { count, lowSince, ...rest } = this.#known['fleet-states'].get(name)?.record ?? {};
      const before = { ...rest, ...(count !== undefined && { count }), ...(lowSince !== undefined && { lowSince }) };
      const shouldScale = spec.scale !== undefined && (isDue || isScaledToZero(spec, before));
      const demand = shouldScale ? this.#demand.of({ name, spec, agents }, now) : undefined;
      states.set(name, demand === undefined ? before : { ...rest, ...desiredCount(spec, before, { demand, now }) });
    }
    if (isDue) this.#scaleAt = now + SCALE_MS;
    return states;
  }

  async #write({ plans, lost, states, back }: FleetSteps): Promise<void> {
    const now = this.options.clock.now();
    const { hosts } = this.#known;
    const isDrainOver = (host: string) => {
      const record = hosts.get(host)?.record;
      return record !== undefined && !isDrained(record, now);
    };
    const items: TransactionPart[] = [
      ...lost.flatMap((host) => this.#deletion('host-plans', host)),
      ...[...hosts.keys()].filter(isDrainOver).flatMap((host) => this.#deletion('hosts', host)),
      ...[...plans].map(([host, plan]) => this.#item('host-plans', host, plan)),
      ...[...states].map(([name, state]) => this.#item('fleet-states', name, state)),
      ...[...back].flatMap(([name, { revision, spec }]) =>
        this.#rollbackItem(name, { revision, spec }, states.get(name) ?? this.#getState(name)),
      ),
      ...[...this.#known['fleet-states'].keys()]
        .filter((name) => !this.#known.fleets.has(name) && !this.#unreadable.has(name))
        .flatMap((name) => this.#deletion('fleet-states', name)),
    ];
    if (items.length === 0) return;
    await this.options.store.write({ items, toParts: (part) => [part] });
    // Read everything again: rejected items have changed, and written ones have a new version.
    for (const { path } of items) this.#changed.add(path);
  }

  #rollbackItem(
    name: string,
    good: Pick<FleetRevision, 'revision' | 'spec'>,
    state: RecordIn<'fleet-states'>,
  ): readonly TransactionPart[] {
    const known = this.#known.fleets.get(name);
    if (known === undefined) return [];
    const { revision } = latestRevision(known.record);
    const facts = { fleet: name, revision, back: good.revision, reason: state.failed?.reason };
    this.options.logger.warn({ event: 'fleet_rolled_back', ...facts }, 'fleet revision failed; rolling back');
    const at = this.options.clock.now();
    return [this.#item('fleets', name, withAutomaticRollback(known.record, good, { state, at }))];
  }

  #getState(name: string): RecordIn<'fleet-states'> {
    return this.#known['fleet-states'].get(name)?.record ?? {};
  }

  #deletion(folder: FleetFolder, name: string): readonly TransactionPart[] {
    const version = this.#known[folder].get(name)?.version;
    return version === undefined ? [] : [{ op: 'delete', path: this.#paths.path(folder, name), version }];
  }

  #item<Folder extends FleetFolder>(folder: Folder, name: string, record: RecordIn<Folder>): TransactionPart {
    const known = this.#known[folder].get(name);
    const write = { path: this.#paths.path(folder, name), data: encodeRecord(RECORDS[folder], record) };
    return known === undefined ? { op: 'create', ...write } : { op: 'setData', ...write, version: known.version };
  }
}

function toRecords<T>(known: ReadonlyMap<string, { readonly record: T }>): ReadonlyMap<string, T> {
  return new Map([...known].map(([name, { record }]) => [name, record]));
}
