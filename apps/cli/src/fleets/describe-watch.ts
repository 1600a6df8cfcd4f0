import type { HostReport } from '@reeve/fleets';
import { describeTooFewAttempts, type FleetSpec, hasLatestKind, latestRevision, sumAttempts } from '@reeve/fleets';
import type { Fleet } from '@reeve/operations/fleets/fleets';

/** Names the attempts that `failuresMax` still counts after a rollout. */
export function describeWatch({ watchMs }: Pick<FleetSpec['roll'], 'watchMs'>): string {
  const attempts = watchMs === undefined ? 'resumptions of durable tasks from before the deployment' : 'all attempts';
  return `failuresMax still applies to ${attempts}`;
}

/** Warns if a rollout has completed before `failuresMax` could judge it, and later attempts do not count. */
export function describeUnjudged({ name, record, state }: Fleet, hosts: readonly HostReport[]): string | undefined {
  const { watchMs = 0 } = latestRevision(record).spec.roll;
  if (state.watch === undefined || watchMs > 0) return undefined;
  const attempts = hosts
    .flatMap(({ agent }) => agent?.workers ?? [])
    .filter(({ fleet, revision }) => fleet === name && hasLatestKind(record, revision))
    .flatMap((worker) => worker.attempts ?? []);
  const tooFew = describeTooFewAttempts(sumAttempts(attempts));
  return tooFew && `${tooFew}. Set roll.watchMs to count the attempts after a deployment too`;
}
