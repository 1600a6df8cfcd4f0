import type { FleetReport } from '@reeve/console/fleet-answers';
import { useState } from 'preact/hooks';
import { rollBackFleet, scaleFleet } from '../../data/changes.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { Fields } from '../controls.tsx';
import { Checkbox, Field } from '../controls.tsx';
import { formatRelease, formatSize } from '../panels/fleet-status.tsx';

const WORKERS_MAX = 99_999;

interface Props {
  readonly fleet: FleetReport;
}

/** Sets a fixed number of workers, or a range for autoscaling. */
export function ScaleDialog({ fleet }: Props) {
  const { name, spec } = fleet;
  const [isAutomatic, setAutomatic] = useState(spec.scale !== undefined);
  const [min, setMin] = useState(String(spec.scale?.min ?? spec.count));
  const [max, setMax] = useState(String(spec.scale?.max ?? spec.count * 2));
  const change = ({ optional }: Fields) =>
    scaleFleet(fleet, {
      workers: isAutomatic ? { min: Number(min), max: Number(max) } : Number(min),
      comment: optional('comment'),
    });
  const count = { type: 'number', required: true, min: 0, max: WORKERS_MAX } as const;
  const label = isAutomatic ? 'Minimum workers' : `Workers${spec.per === 'host' ? ' per host' : ''}`;
  return (
    <ActionDialog title={`Scale fleet ${name}`} verb="Scale" change={change}>
      <Field {...count} label={label} value={min} onText={setMin} />
      {isAutomatic && <Field {...count} label="Maximum workers" value={max} onText={setMax} />}
      <Checkbox checked={isAutomatic} onToggle={setAutomatic}>
        Autoscale by backlog
      </Checkbox>
      <Field label="Comment (optional)" name="comment" maxLength={500} />
    </ActionDialog>
  );
}

/** Confirms a rollback to a revision. */
export function RollbackDialog({ fleet, to }: Props & { readonly to: FleetReport['revisions'][number] }) {
  return (
    <ActionDialog
      title={`Roll back ${fleet.name} to revision ${to.revision}?`}
      verb="Roll back"
      change={({ optional }) => rollBackFleet(fleet, { to: to.revision, comment: optional('comment') })}
    >
      <p>
        A rolling deployment restores all settings of that revision. Release: {formatRelease(to.spec)}. Workers:{' '}
        {formatSize(to.spec)}.
      </p>
      <Field label="Comment (optional)" name="comment" maxLength={500} />
    </ActionDialog>
  );
}
