import type { FleetSpec } from '@reeve/fleets';

/** Names the attempts that `failuresMax` still counts after a rollout. */
export function describeWatch({ watchMs }: Pick<FleetSpec['roll'], 'watchMs'>): string {
  const attempts = watchMs === undefined ? 'resumptions of durable tasks from before the deployment' : 'all attempts';
  return `failuresMax still applies to ${attempts}`;
}
