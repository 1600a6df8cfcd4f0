import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import type { AccessRules } from '@reeve/access';
import { type Backoff, backoffMs, type Clock, codeOf, messageOf, SingleFlight } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { type Client, isFinal } from '@reeve/client';
import { FleetPaths } from '@reeve/fleets';
import { type ElectionEvent, LeaderElection } from '@reeve/recipes';
import { ClusterState, DelayIndex, type PreloadedRecords, StandbyState } from '@reeve/scheduler';
import { SchedulePaths } from '@reeve/schedules';
import { addFolders, addPlainFolders, createRoot, initialise, PrimaryStore, SpecCache } from '@reeve/task-store';
import { FleetStore } from '@reeve/task-store/fleets';
import { prepareMigration } from '@reeve/task-store/migration';
import { coordinatorClock, encodePrimary, Layout, type PathKind, type PrimaryRecord } from '@reeve/tasks';
import type { EventType } from '../controllers/controller.ts';
import type { MasterSettings } from '../master-options.ts';
import { ClusterWatcher } from '../scheduling/cluster-watcher.ts';
import { EventPacer } from '../scheduling/event-pacer.ts';
import { LimitsFollower } from '../scheduling/limits-follower.ts';
import { Preloader } from '../scheduling/preloader.ts';
import type { TermReport, TermSurvey } from '../scheduling/scheduler.ts';
import { SpecReader } from '../scheduling/spec-reader.ts';
import { LeaderRebalancer, type LeaderRebalancerOptions, type RunExclusive } from './leader-rebalancer.ts';
import { Migrator } from './migrator.ts';
import { beginTerm, prepareTerm, type Term, type TermSources } from './term.ts';
import { STABLE_TERM_MS, TermHealth } from './term-health.ts';

/** `primary` schedules tasks, `backup` is on standby, and `away` is disconnected. */
export type MasterRole = 'primary' | 'backup' | 'away';

/** A primary's fleet status. */
export interface FleetReport {
  /** Number of workers per fleet that fit on no host. */
  readonly missingWorkers: ReadonlyMap<string, number>;
}

/** A master's current status. */
export interface MasterReport {
  /** Also `away` while the connection is lost. */
  readonly role: MasterRole;
  /** Present while it is primary. */
  readonly term?: TermReport & FleetReport;
  /** On a primary, the number of expected history processes that are not running. */
  readonly missingHistory?: number;
  /** On a standby, the number of waiting tasks that it can schedule without reading them. */
  readonly preloaded?: number;
}

export interface MasterSessionOptions {
  /** Shared with the other namespaces. */
  readonly client: Client;
  /** The ACL rules for the znodes that the client creates. */
  readonly access: AccessRules;
  /** The process's settings, with this namespace's root. */
  readonly settings: MasterSettings;
  readonly onRole: (role: MasterRole) => void;
  /** Called when the namespace's record changes or is deleted. */
  readonly onRootChanged?: () => void;
  readonly namespace: string;
  readonly equals: LeaderRebalancerOptions['equals'];
  readonly runExclusive: RunExclusive;
}

const TOKEN_BYTES = 32;
/** The backoff for retries within one session. */
const retryBackoff: Backoff = { baseMs: 50, factor: 2, ceilingMs: 2_000, jitter: 0.5 };

/**
 * A master in one namespace, for one session. It watches the tree, joins the election, and runs terms while it leads.
 * It is level-triggered: after every change it reconciles the actual state with the desired one.
 */
export class MasterSession {
  /** Resolves when the session has ended. */
  readonly ended: Promise<void>;
  readonly #client: Client;
  readonly #access: AccessRules;
  readonly #settings: MasterSettings;
  readonly #layout: Layout;
  readonly #cluster: ClusterState;
  readonly #watcher: ClusterWatcher;
  readonly #reader: SpecReader;
  readonly #limits: LimitsFollower;
  readonly #migrator: Migrator;
  readonly #rebalancer: LeaderRebalancer;
  readonly #onRole: (role: MasterRole) => void;
  readonly #sources: Omit<TermSources, 'store' | 'clock'>;
  readonly #stopListening: () => void;
  /** The coordinators' clock, once this master has been primary. */
  #clock: Clock;
  #election: LeaderElection | undefined;
  #term: Term | undefined;
  #preloader: Preloader | undefined;
  #role: MasterRole = 'away';
  readonly #reconciliation = new SingleFlight(async () => {
    if (this.#isStopped) return;
    clearTimeout(this.#retry);
    await this.#reconcileOnce();
  });
  #isStarted = false;
  #failures = 0;
  readonly #health = new TermHealth();
  #stableTimer: NodeJS.Timeout | undefined;
  #retry: NodeJS.Timeout | undefined;
  #isStopped = false;
  #end: () => void = () => {};

  constructor({ client, access, settings, onRole, onRootChanged, ...electionOptions }: MasterSessionOptions) {
    this.#client = client;
    this.#access = access;
    this.#settings = settings;
    this.#onRole = onRole;
    this.#clock = settings.clock;
    this.#layout = new Layout(settings.root);
    this.#cluster = new ClusterState(this.#layout, new DelayIndex(settings.loadAheadMs));
    const masters = `${this.#layout.masters}/`;
    const pacer = EventPacer.of(client);
    const onEvent = (path: string, type: EventType, kind?: PathKind['kind']) => {
      pacer.noteEvent();
      if (path === this.#layout.root) onRootChanged?.();
      if (kind === undefined && path.startsWith(masters)) this.#rebalancer.check();
      if (kind === 'status' || (kind === 'task' && type === 'deleted')) this.#reader.forget(path);
      this.#term?.scheduler.changed(path, type, kind);
    };
    this.#migrator = new Migrator({ client, layout: this.#layout, ...settings });
    const specs = new SpecCache(this.#layout);
    this.#reader = new SpecReader(client, this.#layout);
    this.#watcher = new ClusterWatcher({
      client,
      layout: this.#layout,
      cluster: this.#cluster,
      specs,
      onEvent,
    });
    this.#limits = new LimitsFollower({
      client,
      root: settings.root,
      name: settings.name,
      logger: settings.logger,
      onChange: (limits) => this.#term?.scheduler.limit(limits),
    });
    this.#sources = {
      client,
      access,
      settings,
      specs,
      layout: this.#layout,
      cluster: this.#cluster,
      pages: this.#watcher.pages,
      reader: this.#reader,
      limits: this.#limits,
      onCount: (count) => settings.onCount({ namespace: electionOptions.namespace, ...count }),
    };
    this.#rebalancer = new LeaderRebalancer({
      ...electionOptions,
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
      if (isFinal(to)) return this.#onSessionEnd(to);
      // Apache ZooKeeper answers an oversized request by closing the connection.
      if (to === 'suspended' && this.#term !== undefined)
        this.#countFailure('the connection to the coordinator was lost');
      if (to === 'suspended') this.#endTerm('connection lost');
      this.#reconcile();
    });
  }

  /** Returns the role and, on a primary, the term's status. */
  report(): MasterReport {
    const role = this.#client.state === 'connected' ? this.#role : 'away';
    const term = this.#term;
    return term === undefined
      ? { role, ...(this.#preloader && { preloaded: this.#preloader.count }) }
      : {
          role,
          term: { ...term.scheduler.report(), missingWorkers: term.fleets.missing },
          missingHistory: term.history.missing ?? 0,
        };
  }

  /** Returns detailed statistics on a primary. Scans every ready task. */
  survey(): TermSurvey | undefined {
    return this.#term?.scheduler.survey();
  }

  /** Connects, loads the tree and joins the election. Resolves once the candidate znode exists. */
  async start(): Promise<void> {
    await this.#client.connected();
    await createRoot(this.#client, this.#layout);
    await this.#access.follow(this.#client, this.#settings.root);
    await initialise(this.#client, this.#layout);
    await prepareMigration({ client: this.#client, layout: this.#layout });
    await addFolders(this.#client, new SchedulePaths(this.#settings.root).folders);
    await addPlainFolders(this.#client, [
      ...new FleetPaths(this.#settings.root).folders,
      this.#layout.delayIndex,
      this.#layout.steps,
      this.#layout.streams,
      this.#layout.permits,
      this.#layout.signals,
      ...this.#layout.signalAuditFolders,
      ...this.#layout.auditLog.folders,
    ]);
    // Agents may lack the permission to create it.
    await new FleetStore(this.#client, this.#settings.root).ensureToken(randomBytes(TOKEN_BYTES).toString('hex'));
    // A term must not start before the limits are known.
    await this.#limits.start();
    await this.#reconcileOnce();
    this.#isStarted = true;
    this.#reconcile();
  }

  /** Rechecks the candidate order after the tie-break changed. */
  checkElectionOrder(): void {
    this.#rebalancer.check();
  }

  /** Stops scheduling. The candidate znode goes away when the caller closes the session. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#rebalancer.stop();
    this.#endTerm('stopped');
    clearTimeout(this.#retry);
    await this.#limits.stop();
  }

  /** Stops, and removes its candidate and watch from a session that stays open. */
  async leave(): Promise<void> {
    await this.stop();
    this.#stopListening();
    this.#become('away');
    await Promise.all([this.#election?.stop(), this.#watcher.stop()]);
  }

  /** Reconciles the role with the election state. Runs never overlap, and a change during a run triggers another. */
  #reconcile(): void {
    if (this.#isStopped || !this.#isStarted) return;
    // The caller that started the run handles its outcome, so that a failure is counted once.
    const isJoining = this.#reconciliation.isRunning;
    const run = this.#reconciliation.run();
    if (isJoining) return;
    run.then(
      () => {
        this.#failures = 0;
      },
      (error: unknown) => this.#reconcileFailed(error),
    );
  }

  async #reconcileOnce(): Promise<void> {
    if (this.#client.state !== 'connected') return this.#become('away');
    await this.#watcher.sync();
    // Joining after a stop would leave a candidate znode behind for the rest of the session.
    if (this.#isStopped) return;
    if (this.#election === undefined) await this.#joinElection();
    if (this.#election?.state !== 'leading') return this.#standBy();
    if (this.#term !== undefined) return;
    try {
      await this.#beginTerm();
    } catch (error) {
      const waitMs = this.#migrator.findWaitMs(error);
      if (waitMs === undefined) throw error;
      if (this.#migrator.hasRun) this.#countFailure(messageOf(error));
      this.#become('backup');
      if (!this.#isStopped) this.#retry = setTimeout(() => this.#reconcile(), waitMs);
    }
  }

  #standBy(): void {
    this.#become('backup');
    if (this.#isStopped || this.#term !== undefined || !this.#watcher.isSynced) return;
    if (this.#preloader === undefined) this.#startPreloading();
  }

  #startPreloading(state?: StandbyState): void {
    const { clock, logger } = this.#settings;
    const parts = { cluster: this.#cluster, reader: this.#reader, limitsFollower: this.#limits };
    this.#preloader = new Preloader({ ...parts, clock, logger }, state);
  }

  #stopPreloading(): PreloadedRecords | undefined {
    const preloaded = this.#preloader?.stop();
    this.#preloader = undefined;
    return preloaded;
  }

  #reconcileFailed(error: unknown): void {
    if (isFinal(this.#client.state) || this.#isStopped) return;
    const facts = { ...errorFacts(error), state: this.#client.state };
    this.#settings.logger.warn({ event: 'task_tree_not_followed', ...facts }, 'cannot load the task tree; retrying');
    if (this.#election?.state === 'leading' && this.#client.state === 'connected') this.#countFailure(messageOf(error));
    this.#retryLater();
  }

  #retryLater(): void {
    if (this.#isStopped) return;
    this.#failures += 1;
    clearTimeout(this.#retry);
    const waitMs = backoffMs(retryBackoff, Math.max(this.#failures, this.#health.failures), this.#settings.random);
    this.#retry = setTimeout(() => this.#reconcile(), waitMs);
  }

  async #joinElection(): Promise<void> {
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
    this.#reconcile();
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
    const isOutdated = await this.#migrator.check();
    const store = await PrimaryStore.takeOver(this.#client, takeOver);
    const takenOverAt = this.#settings.clock.now();
    if (isOutdated) await this.#migrator.run(store);
    const clock = coordinatorClock({ theirMs: store.since, ownMs: takenOverAt }, this.#settings.clock);
    const prepared = await prepareTerm({ ...this.#sources, store, clock }, this.#preloader);
    await this.#preloader?.scanned;
    // If the connection was lost meanwhile, the next reconciliation starts the term.
    if (this.#isStopped || !this.#watcher.isSynced || this.#election?.candidate?.path !== candidatePath) return;
    this.#clock = clock;
    const term: Term = beginTerm(prepared, {
      records: this.#stopPreloading(),
      onFailure: (reason) => this.#termFailed(term, reason),
    });
    this.#term = term;
    this.#termBegan({ ...term.facts, tookMs: this.#settings.clock.now() - startedAt });
  }

  #termBegan(facts: object): void {
    this.#stableTimer = setTimeout(() => this.#termIsStable(), STABLE_TERM_MS);
    this.#settings.logger.info({ event: 'primary_elected', ...facts }, 'elected as primary; assigning tasks');
    this.#become('primary');
    this.#rebalancer.check();
  }

  /** The records that the term has read are kept for this master's next term. */
  #endTerm(reason: string): void {
    if (this.#isStopped) this.#stopPreloading();
    const term = this.#term?.scheduler;
    if (term === undefined) return;
    this.#term = undefined;
    clearTimeout(this.#stableTimer);
    term.stop();
    this.#cluster.ignore();
    if (!this.#isStopped) this.#startPreloading(new StandbyState(this.#cluster, term.records));
    this.#settings.logger.info({ event: 'primary_ended', epoch: term.epoch, reason }, 'stopped assigning tasks');
  }

  /** Handles a fenced write or any other failure of the term. */
  #termFailed(term: Term, reason: unknown): void {
    if (term !== this.#term) return;
    this.#endTerm(codeOf(reason) ?? messageOf(reason));
    if (codeOf(reason) === 'deposed') return this.#rejoinElection();
    this.#settings.logger.error(
      { event: 'primary_failed', ...errorFacts(reason), epoch: term.scheduler.epoch },
      'the primary failed; starting a new term',
    );
    this.#countFailure(messageOf(reason));
    this.#retryLater();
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
    this.#reconcile();
  }

  /** Yields to a preferred master. */
  #stepBack(election: LeaderElection): void {
    if (election !== this.#election || this.#isStopped) return;
    this.#endTerm('handed over');
    this.#rejoinElection();
  }

  /** Rejoins the election at the back, after a handover or after being deposed. */
  #rejoinElection(): void {
    const election = this.#election;
    this.#election = undefined;
    this.#become('backup');
    election?.stop().then(
      () => this.#reconcile(),
      () => this.#retryLater(),
    );
  }

  #onSessionEnd(state: string): void {
    this.#stopListening();
    this.#rebalancer.stop();
    clearTimeout(this.#retry);
    this.#isStopped = true;
    this.#endTerm(`session ${state}`);
    this.#become('away');
    this.#end();
  }

  #become(role: MasterRole): void {
    if (this.#role === role) return;
    this.#role = role;
    this.#onRole(role);
  }

  #record(): PrimaryRecord {
    const { name, clock, rank } = this.#settings;
    return { masterId: name, host: hostname(), pid: process.pid, since: clock.now(), rank };
  }
}

function errorFacts(error: unknown): object {
  const facts = typeof error === 'object' && error !== null && 'facts' in error ? error.facts : undefined;
  return { ...(facts as object | undefined), reason: messageOf(error) };
}
