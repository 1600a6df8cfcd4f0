import type { AccessRules } from '@reeve/access';
import type { Clock } from '@reeve/base';
import type { Client } from '@reeve/client';
import { type ClusterState, type PreloadedRecords, SchedulerState } from '@reeve/scheduler';
import {
  BatchStore,
  CascadeStore,
  type PrimaryStore,
  readBatches,
  readHandlerFailures,
  type SpecCache,
  startCounting,
} from '@reeve/task-store';
import { readWorkerRestrictions } from '@reeve/task-store/fleets';
import { type Layout, namespaceAt, type TaskId } from '@reeve/tasks';
import { AuditController } from '../controllers/audit-controller.ts';
import { BacklogController } from '../controllers/backlog-controller.ts';
import { BoundsController } from '../controllers/bounds-controller.ts';
import { BreakerController, type BreakerControllerOptions } from '../controllers/breaker-controller.ts';
import { CancellationController } from '../controllers/cancellation-controller.ts';
import type { BeforeDelete, Controller } from '../controllers/controller.ts';
import { CountsController, type CountsControllerOptions } from '../controllers/counts-controller.ts';
import { DeletionController } from '../controllers/deletion-controller.ts';
import { DrainController } from '../controllers/drain-controller.ts';
import { ExpiryController } from '../controllers/expiry-controller.ts';
import { FleetController } from '../controllers/fleets/fleet-controller.ts';
import { ForwardController } from '../controllers/forward-controller.ts';
import { GrantController } from '../controllers/grant-controller.ts';
import { HistoryFollower } from '../controllers/history-follower.ts';
import { HoldController } from '../controllers/hold-controller.ts';
import { IndexController } from '../controllers/index-controller.ts';
import { KeySweeper } from '../controllers/key-sweeper.ts';
import { NoticeController } from '../controllers/notice-controller.ts';
import { PermitReader, PermitWriter } from '../controllers/permit-controllers.ts';
import { RateController, type RateControllerOptions } from '../controllers/rate-controller.ts';
import { RetryController, type RetryControllerOptions } from '../controllers/retry-controller.ts';
import { ScheduleController } from '../controllers/schedules/schedule-controller.ts';
import type { MasterSettings } from '../master-options.ts';
import { RestoreGuard } from '../restore/restore-guard.ts';
import { Assigner } from '../scheduling/assigner.ts';
import { DefaultsWriter } from '../scheduling/defaults-writer.ts';
import type { IndexPages } from '../scheduling/index-pages.ts';
import type { LimitsFollower } from '../scheduling/limits-follower.ts';
import type { Preloader } from '../scheduling/preloader.ts';
import { chooseRetentionLimits } from '../scheduling/retention-limits.ts';
import { applyLimits, Scheduler } from '../scheduling/scheduler.ts';
import type { SpecReader } from '../scheduling/spec-reader.ts';
import type { PrimaryCount } from './master-count.ts';

/** The parts of a master's session that a term works with, and the store that it has taken over. */
export interface TermSources {
  readonly client: Client;
  readonly access: AccessRules;
  readonly settings: MasterSettings;
  readonly layout: Layout;
  readonly cluster: ClusterState;
  readonly pages: IndexPages;
  readonly specs: SpecCache;
  readonly reader: SpecReader;
  readonly limits: LimitsFollower;
  readonly store: PrimaryStore;
  /** The coordinators' clock. */
  readonly clock: Clock;
  readonly onCount: (count: PrimaryCount) => void;
}

interface PreparedTerm extends TermSources {
  readonly batches: Awaited<ReturnType<typeof readBatches>>;
  readonly restrictions: Awaited<ReturnType<typeof readWorkerRestrictions>>;
  readonly failures: Awaited<ReturnType<typeof readHandlerFailures>>;
  readonly restore: Awaited<ReturnType<typeof RestoreGuard.open>>;
  readonly retention: ReturnType<typeof chooseRetentionLimits>;
}

interface BeginOptions {
  /** What the master has read as a standby. */
  readonly records: PreloadedRecords | undefined;
  readonly onFailure: (reason: unknown) => void;
}

/** A running term of a primary. */
export interface Term {
  readonly scheduler: Scheduler;
  readonly fleets: FleetController;
  readonly history: HistoryFollower;
  /** Its state at the start, for the log. */
  readonly facts: object;
}

/** Reads what a term needs besides the cluster state. It starts nothing, so the result may be dropped. */
export async function prepareTerm(sources: TermSources, preloader: Preloader | undefined): Promise<PreparedTerm> {
  const { client, layout, store, clock, cluster, onCount } = sources;
  const parts = { client, layout, store, clock };
  const { logger } = sources.settings;
  // Sent together, because each round trip waits behind the bulk reads of the other namespaces.
  const [batches, restrictions, failures, restore] = await Promise.all([
    readBatches(client, layout),
    readWorkerRestrictions(client, layout.root),
    readHandlerFailures(client, layout),
    RestoreGuard.open({ ...parts, cluster, preloader, logger, onCount }),
  ]);
  const retention = await chooseRetention(sources);
  return { ...sources, batches, restrictions, failures, restore, retention };
}

/** Starts the scheduler and the controllers. It is synchronous, so that they miss no event. */
export function beginTerm(prepared: PreparedTerm, { records, onFailure }: BeginOptions): Term {
  const { client, layout, store, clock, cluster, specs, reader, limits, settings, onCount } = prepared;
  const { batches, restrictions, failures, restore, retention } = prepared;
  const parts = { client, layout, store, clock };
  const { logger } = settings;
  // Restart their age, because the coordinator that created them may have had a different clock.
  cluster.replaceBatches(batches.map((batch) => ({ ...batch, since: clock.now() })));
  const state = new SchedulerState(cluster, clock.now(), records);
  state.outcomes.restore(failures);
  applyLimits(state, limits.limits);
  const drains = new DrainController({ ...parts, state, logger }, restrictions);
  const fleets = new FleetController({ ...parts, state, logger });
  const isOpen = (taskId: TaskId) => cluster.isUnfinished(taskId);
  const notices = new NoticeController({ ...parts, isUnfinished: isOpen });
  const schedules = new ScheduleController({ ...parts, state, logger, isUnfinished: isOpen, onCount });
  const beforeDelete = (ids: readonly TaskId[]) => Promise.all([notices.flush(ids), schedules.flush(ids)]);
  const keys = new KeySweeper({ ...parts, isGone: (taskId) => !cluster.hasSpec(taskId) });
  const accounting = createAccounting(prepared, { ...parts, state, logger }, beforeDelete);
  const audit = new AuditController({ ...parts, logger });
  const { rates, all: limiting } = createLimitControllers({ ...parts, state, logger, limits });
  const scheduling = { cluster, state, store, specs, rates, clock, logger };
  const batchStore = new BatchStore(parts);
  const assigner = new Assigner({ ...parts, ...scheduling, restore, batches: batchStore, onCount });
  const families = createFamilyControllers({ ...parts, cluster, state, assigner, logger });
  const scheduler = new Scheduler({
    ...parts,
    state,
    assigner,
    defaults: new DefaultsWriter({ ...parts, store, state, logger }),
    restore,
    specs,
    reader,
    limitsFollower: limits,
    controllers: [...limiting, ...families, schedules, drains, fleets, notices, audit, ...accounting.all],
    keys,
    beforeDelete,
    settings: { ...settings, ...retention, clock },
    onFailure,
    onCount,
  });
  const facts = { epoch: store.epoch, ...state.statistics.counts, preloaded: records?.count ?? 0, ...retention };
  return { scheduler, fleets, history: accounting.history, facts };
}

function createAccounting(
  { client, layout, cluster, pages, settings, limits, access }: TermSources,
  parts: Omit<CountsControllerOptions, 'retainGraceMs'>,
  beforeDelete: BeforeDelete,
): { readonly history: HistoryFollower; readonly all: readonly Controller[] } {
  const history = new HistoryFollower(client, layout.root);
  const all = [
    new IndexController({ ...parts, index: cluster.index, pages, rowsMin: settings.indexPageRowsMin }),
    new CountsController({ ...parts, retainGraceMs: settings.retainGraceMs }),
    new ExpiryController({ ...parts, beforeDelete }),
    new BacklogController({ ...parts, getMaxBacklogs: () => limits.maxBacklogs }),
    // The default namespace has no quota.
    ...(namespaceAt(layout.root) === undefined ? [] : [new BoundsController(parts)]),
    history,
    // Last, so that it sees what the others have changed in the same pass.
    new GrantController({
      ...parts,
      limits,
      hasRoles: () => access.areInEffect(settings.root),
    }),
  ];
  return { history, all };
}

async function chooseRetention({ client, layout, settings }: TermSources): Promise<PreparedTerm['retention']> {
  const capacity = await startCounting(client, layout.root);
  if (capacity.server === 'zookeeper' && !capacity.isCounted) {
    settings.logger.warn(
      { event: 'namespace_unbounded' },
      "ZooKeeper denies the quotas that count this namespace, so a backlog can exhaust ZooKeeper's memory",
    );
  }
  return chooseRetentionLimits(settings, capacity.capacityBytes);
}

function createLimitControllers(
  options: Pick<RateControllerOptions, 'client' | 'layout' | 'store' | 'clock'> & {
    readonly state: SchedulerState;
    readonly limits: LimitsFollower;
    readonly logger: BreakerControllerOptions['logger'];
  },
): { readonly rates: RateController; readonly all: readonly Controller[] } {
  const { rates: gate, steps } = options.state;
  const holds = new HoldController({ ...options, gate });
  const permits = new PermitReader({ ...options, steps, catchUp: () => options.limits.catchUp() });
  const breakers = new BreakerController({ ...options, gate: options.state.breakers });
  const rates = new RateController({ ...options, gate, holds, breakers, permits });
  return {
    rates,
    all: [rates, holds, breakers, permits, new PermitWriter({ ...options, steps, rates, reader: permits })],
  };
}

function createFamilyControllers(options: RetryControllerOptions): readonly Controller[] {
  return [
    new CancellationController({ ...options, store: new CascadeStore(options) }),
    new RetryController(options),
    new DeletionController(options),
    new ForwardController(options),
  ];
}
