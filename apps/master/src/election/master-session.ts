import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import type { AccessRules } from '@reeve/access';
import { type Backoff, backoffMs, type Clock, codeOf, messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { type Client, isFinal } from '@reeve/client';
import { FleetPlaces, FleetStore, readDrainedHosts } from '@reeve/fleets';
import { type ElectionEvent, LeaderElection } from '@reeve/recipes';
import { ClusterState, SchedulerState, type TaskView } from '@reeve/scheduler';
import { SchedulePaths } from '@reeve/schedules';
import {
  addFolders,
  addPlainFolders,
  BatchStore,
  initialise,
  PrimaryStore,
  readBatches,
  SpecCache,
} from '@reeve/task-store';
import { coordinatorClock, encodePrimary, Layout, namespaceAt, type PrimaryRecord, type TaskId } from '@reeve/tasks';
import { BoundsController } from '../controllers/bounds-controller.ts';
import type { WhatHappened } from '../controllers/controller.ts';
import { DrainController } from '../controllers/drain-controller.ts';
import { FleetController } from '../controllers/fleets/fleet-controller.ts';
import { KeySweeper } from '../controllers/key-sweeper.ts';
import { NoticeController } from '../controllers/notice-controller.ts';
import { ScheduleController } from '../controllers/schedules/schedule-controller.ts';
import type { MasterSettings } from '../master-options.ts';
import { Assigner } from '../scheduling/assigner.ts';
import { ClusterWatcher } from '../scheduling/cluster-watcher.ts';
import { LimitsFollower } from '../scheduling/limits-follower.ts';
import { limitState, Scheduler, type TermReport, type TermSurvey } from '../scheduling/scheduler.ts';
import { type InTurn, LeaderRebalancer, type WardenParts } from './leader-rebalancer.ts';
import type { PrimaryCount } from './master-count.ts';
import { MastersFollower } from './masters-follower.ts';
import { STABLE_TERM_MS, TermHealth } from './term-health.ts';

/** `primary`: it decides now. `backup`: it follows. `away`: it is out of touch, and decides nothing. */
export type MasterRole = 'primary' | 'backup' | 'away';

/** What a primary knows of fleets. */
export interface FleetReport {
  /** How many workers each fleet wants for which no host has room. */
  readonly missingWorkers: ReadonlyMap<string, number>;
}

/** What a master is at this moment. */
export interface MasterReport {
  /** `away` also while the connection is lost. */
  readonly role: MasterRole;
  /** What it knows as the primary. */
  readonly term?: TermReport & FleetReport;
}

/** What a master works with in one namespace. */
export interface SessionParts {
  /** Shared with the other namespaces. */
  readonly client: Client;
  /** The roles by which the client makes znodes. */
  readonly access: AccessRules;
  /** Those of the process, with the root of the namespace. */
  readonly settings: MasterSettings;
  readonly onRole: (role: MasterRole) => void;
  /** What is said of the namespace has changed, or it is gone. */
  readonly onRootChanged?: () => void;
  readonly namespace: string;
  readonly equals: WardenParts['equals'];
  readonly inTurn: InTurn;
}

const TOKEN_BYTES = 32;
/** The wait before something that failed is tried again on the same session. */
const retryBackoff: Backoff = { baseMs: 50, factor: 2, ceilingMs: 2_000, jitter: 0.5 };

/**
 * A master in one namespace, for one session. It follows the tree, stands for primary, and while it leads runs one term after another.
 * What ought to be is compared with what is after every change; there is no path through the code that must be taken.
 */
export class MasterSession {
  /** Resolves when the session is over. */
  readonly ended: Promise<void>;
  readonly #client: Client;
  readonly #access: AccessRules;
  readonly #settings: MasterSettings;
  readonly #layout: Layout;
  readonly #cluster: ClusterState;
  readonly #feed: ClusterWatcher;
  readonly #specs: SpecCache;
  readonly #limits: LimitsFollower;
  readonly #warden: LeaderRebalancer;
  readonly #onRole: (role: MasterRole) => void;
  readonly #onCount: (count: PrimaryCount) => void;
  readonly #stopListening: () => void;
  /** The coordinators', once this master has led. */
  #clock: Clock;
  #election: LeaderElection | undefined;
  #term: Scheduler | undefined;
  #fleets: FleetController | undefined;
  #role: MasterRole = 'away';
  #settling: 'no' | 'yes' | 'yes, and again' = 'no';
  #failures = 0;
  readonly #health = new TermHealth();
  #stableTimer: NodeJS.Timeout | undefined;
  #retry: NodeJS.Timeout | undefined;
  #isStopped = false;
  #end: () => void = () => {};

  constructor({ client, access, settings, onRole, onRootChanged, ...standing }: SessionParts) {
    this.#client = client;
    this.#access = access;
    this.#settings = settings;
    this.#onRole = onRole;
    this.#onCount = (count) => settings.onCount({ namespace: standing.namespace, ...count });
    this.#clock = settings.clock;
    this.#layout = new Layout(settings.root);
    this.#cluster = new ClusterState(this.#layout);
    const masters = `${this.#layout.masters}/`;
    const onEvent = (path: string, what: WhatHappened) => {
      if (path === this.#layout.root) onRootChanged?.();
      if (path.startsWith(masters)) this.#warden.look();
      this.#term?.changed(path, what);
    };
    this.#specs = new SpecCache(this.#layout);
    this.#feed = new ClusterWatcher({
      client,
      layout: this.#layout,
      cluster: this.#cluster,
      specs: this.#specs,
      onEvent,
    });
    this.#limits = new LimitsFollower({
      client,
      root: settings.root,
      name: settings.name,
      logger: settings.logger,
      onChange: (limits) => this.#term?.limit(limits),
    });
    this.#warden = new LeaderRebalancer({
      ...standing,
      client,
      layout: this.#layout,
      settledMs: settings.handOverAfterMs,
      election: () => this.#election,
      now: () => this.#clock.now(),
      stepBack: (election) => this.#stepBack(election),
      logger: settings.logger,
      random: settings.random,
    });
    this.ended = new Promise((resolve) => {
      this.#end = resolve;
    });
    this.#stopListening = client.onSession(({ to }) => {
      if (isFinal(to)) return this.#sessionOver(to);
      // Apache ZooKeeper answers an oversized request by closing the connection.
      if (to === 'suspended' && this.#term !== undefined)
        this.#countFailure('the connection to the coordinator was lost');
      if (to === 'suspended') this.#endTerm('connection lost');
      this.#settle();
    });
  }

  /** What it is, and knows as the primary. */
  report(): MasterReport {
    const role = this.#client.state === 'connected' ? this.#role : 'away';
    const term = this.#term?.report();
    return term === undefined
      ? { role }
      : { role, term: { ...term, missingWorkers: this.#fleets?.missing ?? new Map() } };
  }

  /** What it knows in detail as the primary; looks at every ready task. */
  survey(): TermSurvey | undefined {
    return this.#term?.survey();
  }

  /** Waits for the session, follows and stands; resolves when the candidate is in line. */
  async start(): Promise<void> {
    this.#settling = 'yes';
    await this.#client.connected();
    await this.#access.follow(this.#client, this.#settings.root);
    await initialise(this.#client, this.#layout);
    await addFolders(this.#client, new SchedulePaths(this.#settings.root).folders);
    await addPlainFolders(this.#client, new FleetPlaces(this.#settings.root).folders);
    // Agents may have no right to make it.
    await new FleetStore(this.#client, this.#settings.root).ensureToken(randomBytes(TOKEN_BYTES).toString('hex'));
    // No term is to begin without knowing them.
    await this.#limits.start();
    await this.#step();
    this.#settled();
    this.#settle();
  }

  /** What decides about the order of the line has changed. */
  lookAtLine(): void {
    this.#warden.look();
  }

  /** Decides nothing any more. Whoever closes the session takes the candidate back by that. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#warden.stop();
    this.#endTerm('stopped');
    clearTimeout(this.#retry);
    await this.#limits.stop();
  }

  /** Stops, and takes back all that it has on a session that goes on. */
  async leave(): Promise<void> {
    await this.stop();
    this.#stopListening();
    this.#become('away');
    await Promise.all([this.#election?.stop(), this.#feed.stop()]);
  }

  /** Makes what is what it ought to be; one run at a time, and another when something changed meanwhile. */
  #settle(): void {
    if (this.#isStopped) return;
    if (this.#settling !== 'no') {
      this.#settling = 'yes, and again';
      return;
    }
    this.#settling = 'yes';
    clearTimeout(this.#retry);
    this.#step().then(
      () => this.#settled(),
      (error: unknown) => this.#settleFailed(error),
    );
  }

  async #step(): Promise<void> {
    if (this.#client.state !== 'connected') return this.#become('away');
    await this.#feed.sync();
    // Whoever has left meanwhile would stand in a place that nobody takes back as long as the session lasts.
    if (this.#isStopped) return;
    if (this.#election === undefined) await this.#stand();
    if (this.#election?.state !== 'leading') return this.#become('backup');
    if (this.#term === undefined) await this.#beginTerm();
  }

  #settled(): void {
    const again = this.#settling === 'yes, and again';
    this.#settling = 'no';
    if (again) this.#settle();
    else this.#failures = 0;
  }

  #settleFailed(error: unknown): void {
    this.#settling = 'no';
    if (isFinal(this.#client.state) || this.#isStopped) return;
    const facts = { ...factsOf(error), state: this.#client.state };
    this.#settings.logger.warn({ event: 'task_tree_not_followed', ...facts }, 'cannot follow the task tree; retrying');
    if (this.#election?.state === 'leading' && this.#client.state === 'connected') this.#countFailure(messageOf(error));
    this.#tryLater();
  }

  #tryLater(): void {
    this.#failures += 1;
    clearTimeout(this.#retry);
    const waitMs = backoffMs(retryBackoff, Math.max(this.#failures, this.#health.failures), this.#settings.random);
    this.#retry = setTimeout(() => this.#settle(), waitMs);
  }

  async #stand(): Promise<void> {
    const data = encodePrimary(this.#record());
    const election = new LeaderElection(this.#client, { path: this.#layout.masters, data });
    election.events.subscribe((event) => this.#electionChanged(election, event));
    this.#election = election;
    await election.start();
  }

  #electionChanged(election: LeaderElection, event: ElectionEvent): void {
    if (election !== this.#election || this.#isStopped) return;
    if (event.kind === 'lost') {
      this.#election = undefined;
      this.#endTerm(event.reason);
    }
    this.#settle();
  }

  async #beginTerm(): Promise<void> {
    const candidatePath = this.#election?.candidate?.path;
    if (candidatePath === undefined) return;
    const startedAt = this.#settings.clock.now();
    const failing = this.#health.failure;
    const takeOver = {
      layout: this.#layout,
      record: { ...this.#record(), ...(failing && { failing }) },
      candidatePath,
    };
    const store = await PrimaryStore.takeOver(this.#client, takeOver);
    const takenOverAt = this.#settings.clock.now();
    const batches = await readBatches(this.#client, this.#layout);
    const drained = await readDrainedHosts(this.#client, this.#layout.root);
    // A connection that was lost since is followed by another run, which begins another term.
    if (!this.#feed.isSynced || this.#election?.candidate?.path !== candidatePath) return;
    const clock = coordinatorClock({ theirMs: store.since, ownMs: takenOverAt }, this.#settings.clock);
    this.#clock = clock;
    // The coordinator that made them may have had another time.
    for (const batch of batches) this.#cluster.give({ ...batch, since: clock.now() });
    const state = new SchedulerState(this.#cluster, clock.now());
    limitState(state, this.#limits.limits);
    const onFailure = (reason: unknown) => this.#termFailed(term, reason);
    const parts = { client: this.#client, layout: this.#layout, store, clock };
    const { logger } = this.#settings;
    const drains = new DrainController({ ...parts, state, logger }, drained);
    const fleets = new FleetController({ ...parts, state, logger });
    const isOpen = (taskId: TaskId) => isUnfinished(this.#cluster.task(taskId));
    const notices = new NoticeController({ ...parts, isUnfinished: isOpen });
    const schedules = new ScheduleController({
      ...parts,
      state,
      logger,
      isUnfinished: isOpen,
      onCount: this.#onCount,
    });
    const keys = new KeySweeper({ ...parts, isGone: (taskId) => this.#cluster.task(taskId)?.asked !== true });
    // The default namespace has no bounds.
    const bounds =
      namespaceAt(this.#layout.root) === undefined ? [] : [new BoundsController({ ...parts, state, logger })];
    const masters = new MastersFollower(this.#client, this.#layout);
    const assigner = new Assigner({
      cluster: this.#cluster,
      state,
      store,
      batches: new BatchStore(parts),
      specs: this.#specs,
      masters,
      clock,
      logger,
    });
    const term: Scheduler = new Scheduler({
      state,
      store,
      assigner,
      specs: this.#specs,
      keepers: [schedules, drains, fleets, masters, notices, ...bounds],
      keys,
      settings: { ...this.#settings, clock },
      onFailure,
      onCount: this.#onCount,
    });
    this.#term = term;
    this.#fleets = fleets;
    this.#stableTimer = setTimeout(() => this.#termIsStable(), STABLE_TERM_MS);
    const tookMs = this.#settings.clock.now() - startedAt;
    const facts = { epoch: store.epoch, ...state.counts, tookMs };
    this.#settings.logger.info({ event: 'primary_elected', ...facts }, 'elected as primary; assigning tasks');
    this.#become('primary');
    this.#warden.look();
  }

  #endTerm(reason: string): void {
    const term = this.#term;
    if (term === undefined) return;
    this.#term = undefined;
    clearTimeout(this.#stableTimer);
    this.#cluster.ignore();
    term.stop();
    this.#settings.logger.info({ event: 'primary_ended', epoch: term.epoch, reason }, 'stopped assigning tasks');
  }

  /** A write was refused by the fence, or something failed. */
  #termFailed(term: Scheduler, reason: unknown): void {
    if (term !== this.#term) return;
    this.#endTerm(codeOf(reason) ?? messageOf(reason));
    if (codeOf(reason) === 'deposed') return this.#standAgain();
    this.#settings.logger.error(
      { event: 'primary_failed', ...factsOf(reason), epoch: term.epoch },
      'the primary failed; starting a new term',
    );
    this.#countFailure(messageOf(reason));
    this.#tryLater();
  }

  #countFailure(reason: string): void {
    this.#health.failed(reason);
    const { failure } = this.#health;
    if (failure === undefined) return;
    this.#settings.logger.error(
      { event: 'primary_failing', ...failure },
      'the primary keeps failing; tasks may not be assigned',
    );
  }

  /** The published failure can only be withdrawn by writing the fence, which begins a new term. */
  #termIsStable(): void {
    const wasFailing = this.#health.failure !== undefined;
    this.#health.reset();
    if (!wasFailing) return;
    this.#endTerm('recovered');
    this.#settle();
  }

  /** Another is to go first. */
  #stepBack(election: LeaderElection): void {
    if (election !== this.#election || this.#isStopped) return;
    this.#endTerm('handed over');
    this.#standAgain();
  }

  /** To the end of the line: another goes first, or has taken over while this one was thought to lead. */
  #standAgain(): void {
    const election = this.#election;
    this.#election = undefined;
    this.#become('backup');
    election?.stop().then(
      () => this.#settle(),
      () => this.#tryLater(),
    );
  }

  #sessionOver(state: string): void {
    this.#stopListening();
    this.#warden.stop();
    clearTimeout(this.#retry);
    this.#endTerm(`session ${state}`);
    this.#become('away');
    this.#isStopped = true;
    this.#end();
  }

  #become(role: MasterRole): void {
    if (this.#role === role) return;
    this.#role = role;
    this.#onRole(role);
  }

  #record(): PrimaryRecord {
    const { name, clock, rank } = this.#settings;
    return { masterId: name, host: hostname(), pid: process.pid, since: clock.now(), rank, knows: 'batches' };
  }
}

function isUnfinished(view: TaskView | undefined): boolean {
  return view?.phase === 'waiting' || view?.phase === 'assigned';
}

function factsOf(error: unknown): object {
  const facts = typeof error === 'object' && error !== null && 'facts' in error ? error.facts : undefined;
  return { ...(facts as object | undefined), reason: messageOf(error) };
}
