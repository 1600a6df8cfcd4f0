import { HOST_LABEL, offers, readLabel, type TaskSpec, toRequirements, type WorkerRecord } from '@reeve/tasks';
import type { BroadcastHosts } from './child-request.ts';

/** Selects the hosts that have a worker that is eligible for the task. */
export function selectHosts(workers: readonly WorkerRecord[], spec: TaskSpec): BroadcastHosts {
  const requirements = toRequirements(spec);
  const eligible = workers.filter((record) => offers(record, requirements));
  const listHosts = (records: readonly WorkerRecord[]) =>
    new Set(records.map((record) => readLabel(record, HOST_LABEL) ?? record.host).toSorted());
  // A host must not miss a broadcast because its worker is reconnecting.
  const hosts = listHosts(eligible.filter(({ phase, isDisconnected }) => phase === 'accepting' || isDisconnected));
  return { hosts: [...hosts], skipped: [...listHosts(eligible)].filter((host) => !hosts.has(host)) };
}
