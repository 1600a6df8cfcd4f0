import { hostname } from 'node:os';
import type { TaskId, WorkerRecord } from '@reeve/tasks';
import type { WorkerSettings } from '../worker/worker-options.ts';
import type { WorkerSessionOptions } from './session-options.ts';

export interface WorkerState extends Pick<WorkerRecord, 'handlers' | 'startedAt' | 'phase'> {
  readonly hasDurableFallback?: boolean | undefined;
  readonly onceHandlers?: readonly string[] | undefined;
  readonly pinnedHandlers?: readonly string[] | undefined;
}

/** Builds the record with which a worker registers. */
export function workerRecord(settings: WorkerSettings, state: WorkerState): WorkerRecord {
  const { handlers, startedAt, phase, hasDurableFallback, onceHandlers = [], pinnedHandlers = [] } = state;
  const { slots, queues, labels, fleet, commands, memoryMaxMb, taskLogs, resources, devices } = settings;
  const runs: WorkerRecord['runs'] = [
    ...(handlers.length > 0 ? (['handlers'] as const) : []),
    ...(commands === 'allowed' ? (['commands'] as const) : []),
  ];
  const memory = memoryMaxMb === undefined ? {} : { memoryMb: memoryMaxMb };
  const logs = taskLogs?.address === undefined ? {} : { logs: taskLogs.address };
  return {
    host: hostname(),
    pid: process.pid,
    ...(hasDurableFallback && { hasDurableFallback }),
    slots,
    queues,
    handlers,
    ...(onceHandlers.length > 0 && { onceHandlers }),
    ...(pinnedHandlers.length > 0 && { pinnedHandlers }),
    ...(settings.pinnedOnly && { pinnedOnly: true }),
    runs,
    phase,
    labels,
    ...memory,
    ...(resources && { resources }),
    ...(devices && { devices }),
    ...logs,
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
  const { hasDurableFallback, declared, onceNames: onceHandlers, pinnedNames: pinnedHandlers } = pool.handlers ?? {};
  const { stalledHandlers = [] } = pool;
  const subscribed = [...(pool.handlers?.offers ?? [])].flatMap(([event, offers]) =>
    offers.map(({ handler }) => [handler, event]),
  );
  const state = { handlers: handlers(), startedAt, phase, hasDurableFallback, onceHandlers, pinnedHandlers };
  const record = workerRecord({ ...settings, slots, queues }, state);
  return {
    ...record,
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
