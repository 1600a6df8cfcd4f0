import { hostname } from 'node:os';
import type { TaskId, WorkerRecord } from '@reeve/tasks';
import type { WorkerSettings } from '../worker/worker-options.ts';
import type { WorkerSessionOptions } from './session-options.ts';

type WorkerState = Pick<WorkerRecord, 'handlers' | 'startedAt' | 'phase'>;

/** Builds the record with which a worker registers. */
export function workerRecord(settings: WorkerSettings, { handlers, startedAt, phase }: WorkerState): WorkerRecord {
  const { slots, queues, labels, fleet, commands, memoryMaxMb, taskLogs, resources, devices } = settings;
  const runs: WorkerRecord['runs'] = [
    ...(handlers.length > 0 ? (['handlers'] as const) : []),
    ...(commands === 'allowed' ? (['commands'] as const) : []),
  ];
  return {
    host: hostname(),
    pid: process.pid,
    slots,
    queues,
    handlers,
    ...(settings.pinnedOnly && { pinnedOnly: true }),
    runs,
    phase,
    labels,
    ...(memoryMaxMb !== undefined && { memoryMb: memoryMaxMb }),
    ...(resources && { resources }),
    ...(devices && { devices }),
    ...(taskLogs?.address !== undefined && { logs: taskLogs.address }),
    fleet,
    startedAt,
  };
}

interface SessionState extends Pick<WorkerRecord, 'slots' | 'queues' | 'phase' | 'host'> {
  readonly awaitingStore: readonly TaskId[];
  readonly awaitingBlob: readonly TaskId[];
}

/** Builds the record of a running session, which adds its live settings and what its tasks wait for. */
export function buildSessionRecord(options: WorkerSessionOptions, session: SessionState): WorkerRecord {
  const { settings, handlers, startedAt, pool, remote } = options;
  const { slots, queues, phase, host, awaitingStore, awaitingBlob } = session;
  const { hasDurableFallback, declared, onceNames: onceHandlers, pinnedNames: pinnedHandlers } = pool.handlers;
  const { stalledHandlers = [] } = pool;
  const subscribed = [...(pool.handlers.offers ?? [])].flatMap(([event, offers]) =>
    offers.map(({ handler }) => [handler, event]),
  );
  const record = workerRecord({ ...settings, slots, queues }, { handlers: handlers(), startedAt, phase });
  return {
    ...record,
    ...(hasDurableFallback && { hasDurableFallback }),
    ...(onceHandlers.length > 0 && { onceHandlers }),
    ...(pinnedHandlers.length > 0 && { pinnedHandlers }),
    // HTTP workers cannot run workflows.
    ...(remote === undefined && { workflows: 'run' }),
    ...(remote?.encryption && { encryption: remote.encryption }),
    ...(declared && { declared }),
    ...(subscribed.length > 0 && { subscribed: Object.fromEntries(subscribed) }),
    ...(pool.hasBlockedHolder === true && { hasBlockedHolder: true }),
    ...(stalledHandlers.length > 0 && { stalledHandlers }),
    ...(awaitingStore.length > 0 && { awaitingStore }),
    ...(awaitingBlob.length > 0 && { awaitingBlob }),
    host,
    pid: remote?.pid ?? record.pid,
  };
}
