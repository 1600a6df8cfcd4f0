import type { FleetReport } from '@reeve/console/fleet-answers';
import { StatusBadge } from '../text/status.tsx';

export type FleetSummary = Pick<
  FleetReport,
  'name' | 'revision' | 'spec' | 'progress' | 'good' | 'failed' | 'problem' | 'failing'
>;

export function FleetStatus({ fleet }: { readonly fleet: FleetSummary }) {
  const { revision, good, failed, failing, problem, progress } = fleet;
  if (failed?.revision === revision) return <StatusBadge is="failed" word="Rollout failed" />;
  if (failing !== undefined) return <StatusBadge is="failed" word="Tasks failing" />;
  if (problem !== undefined) return <StatusBadge is="warning" word="Degraded" />;
  if (progress.wanted + progress.healthy + progress.old === 0)
    return <StatusBadge is="sleeping" word="Scaled to zero" />;
  return good === revision ? (
    <StatusBadge is="succeeded" word="Healthy" />
  ) : (
    <StatusBadge is="running" word="Rolling out" />
  );
}

export function RolloutProgress({ of: { healthy, wanted, old } }: { readonly of: FleetReport['progress'] }) {
  return (
    <>
      <meter min={0} max={Math.max(1, wanted)} value={healthy} aria-label="Healthy workers" /> {healthy} of {wanted}{' '}
      healthy{old > 0 && `, ${old} old`}
    </>
  );
}

export function formatRelease({ release, handlers }: FleetReport['spec']): string {
  return release?.slice(0, 12) ?? (handlers.length > 0 ? 'host files' : 'none (commands)');
}

export function formatSize({ count, per, scale }: FleetReport['spec']): string {
  if (scale !== undefined) return `${scale.min} to ${scale.max} by backlog`;
  return per === 'host' ? `${count} per host` : String(count);
}
