import type { HistoryState } from './history-store.ts';

type Processes = Pick<HistoryState, 'servers' | 'hadStandby'>;

/** Returns how many history processes should run but do not. At least one should, wherever history is enabled. */
export function countMissingProcesses(state: Processes): number {
  return Math.max(0, countExpected(state) - countRunning(state));
}

/** Describes a missing standby. Returns undefined if none is missing, or if no process runs at all. */
export function findMissingStandby(
  state: Processes,
): { readonly message: string; readonly advice: string } | undefined {
  if (state.servers.length === 0 || countMissingProcesses(state) === 0) return undefined;
  const hosts = [...new Set(state.servers.map(({ host }) => host))].join(', ');
  const isConfigured = state.servers.some(({ expectedProcesses }) => expectedProcesses !== undefined);
  const remedy = isConfigured
    ? 'lower --expect-processes or history.expectProcesses of the others'
    : 'run "reeve history forget-standby"';
  return {
    message: `A history standby is missing: ${countRunning(state)} of ${countExpected(state)} processes running, on ${hosts}`,
    advice: `Start it again. If you removed it on purpose, ${remedy}.`,
  };
}

/** A process that restarts after a crash is registered twice until its old session expires. */
export function countRunning({ servers }: Pick<Processes, 'servers'>): number {
  return new Set(servers.map(({ host, address }) => `${host} ${address}`)).size;
}

function countExpected({ servers, hadStandby }: Processes): number {
  if (servers.some(({ database }) => database === 'sqlite')) return 1;
  const configured = servers.flatMap(({ expectedProcesses }) => expectedProcesses ?? []);
  if (configured.length > 0) return Math.max(...configured);
  return hadStandby ? 2 : 1;
}
