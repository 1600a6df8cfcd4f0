import { FleetStore, type StoredFleet, type StoredHost } from '@reeve/fleets';
import type { ConnectOptions, MasterSummary, PrimarySummary, Reeve, ScheduleReport, WorkerSummary } from '@reeve/sdk';
import {
  getSession,
  MembershipReader,
  type PausesAndLimits,
  readKeyLimits,
  readPausesAndLimits,
  readQueueLateness,
} from '@reeve/sdk/following';
import { keyLoadsOf, type TaskIndex } from '@reeve/task-index';
import type { LimitedKeys } from '../api/answers.ts';
import { askMember, placesOf } from '../ensemble/ask-member.ts';
import { type EnsembleView, ensembleView } from '../ensemble/ensemble-view.ts';
import { KeptValue } from './kept-value.ts';
import { limitedKeysOf } from './limited-keys.ts';

/** Who is there beside the tasks. */
export interface Surroundings extends PausesAndLimits {
  readonly workers: readonly WorkerSummary[];
  readonly masters: readonly MasterSummary[];
  readonly primary: PrimarySummary | undefined;
  /** How long the oldest task of a queue may wait, milliseconds, where somebody has said so. */
  readonly lateness: ReadonlyMap<string, number>;
}

/** Fleets as they are stored, and the hosts that their workers run on. */
export interface Fleets {
  readonly fleets: readonly StoredFleet[];
  readonly hosts: readonly StoredHost[];
}

/** The coordinators, and since when some are missing or behind. */
export interface Ensemble extends EnsembleView {
  readonly since?: number;
}

/** How old an answer may be, milliseconds: so often the coordinator is asked at most, however many look. */
const AGE_MS_MAX = { surroundings: 2_000, schedules: 5_000, fleets: 5_000, coordinators: 2_000, keys: 2_000 };
/** A coordinator that says nothing for so long is away. */
const READ_MS_MAX = 3_000;

/** What the console knows beside its index, read when somebody wants to see it. */
export class Looks {
  readonly surroundings: KeptValue<Surroundings>;
  readonly schedules: KeptValue<readonly ScheduleReport[]>;
  readonly fleets: KeptValue<Fleets>;
  readonly limitedKeys: KeptValue<LimitedKeys>;
  readonly coordinators: KeptValue<Ensemble>;

  /** @param index learns which releases workers run, and knows the keys of tasks */
  constructor(reeve: Reeve, { connect = '', tls }: Pick<ConnectOptions, 'connect' | 'tls'>, index: TaskIndex) {
    const { link, layout } = getSession(reeve);
    const patience = { timeoutMs: READ_MS_MAX };
    this.surroundings = new KeptValue({
      pace: 'steady',
      ageMsMax: AGE_MS_MAX.surroundings,
      read: () =>
        link.run(async (client, request) => {
          const fleet = new MembershipReader(client, layout, request);
          const [workers, masters, primary, holds, lateness] = await Promise.all([
            fleet.workers(),
            fleet.masters(),
            fleet.primary(),
            readPausesAndLimits(client, layout, request),
            readQueueLateness(client, layout, request),
          ]);
          for (const { workerId, record } of workers)
            if (record?.labels.release !== undefined) index.learnRelease(workerId, record.labels.release);
          return { workers, masters, primary, ...holds, lateness };
        }, patience),
    });
    this.schedules = new KeptValue({
      pace: 'steady',
      ageMsMax: AGE_MS_MAX.schedules,
      read: () => reeve.schedules.list(patience),
    });
    this.limitedKeys = new KeptValue({
      pace: 'steady',
      ageMsMax: AGE_MS_MAX.keys,
      read: async () => {
        const [limits] = await link.run(
          // Limits that cannot be read count as none: the second answer tells that from nobody answering.
          (client, request) =>
            Promise.all([
              readKeyLimits(client, layout, request),
              new MembershipReader(client, layout, request).primary(),
            ]),
          patience,
        );
        return limitedKeysOf(keyLoadsOf(index.rows, Date.now()), limits);
      },
    });
    let since: number | undefined;
    this.coordinators = new KeptValue({
      pace: 'steady',
      ageMsMax: AGE_MS_MAX.coordinators,
      read: async () => {
        const view = ensembleView(await Promise.all(placesOf(connect).map((place) => askMember(place, tls))));
        since = view.status === 'whole' ? undefined : (since ?? Date.now());
        return { ...view, ...(since !== undefined && { since }) };
      },
    });
    this.fleets = new KeptValue({
      pace: 'steady',
      ageMsMax: AGE_MS_MAX.fleets,
      read: () =>
        link.run(async (client) => {
          const store = new FleetStore(client, layout.root);
          return { fleets: await store.fleets(), hosts: await store.hosts() };
        }, patience),
    });
  }
}
