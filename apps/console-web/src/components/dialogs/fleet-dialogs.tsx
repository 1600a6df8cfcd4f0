import type { FleetReport } from '@reeve/console/fleet-answers';
import { useState } from 'preact/hooks';
import { rollBackFleet, scaleFleet } from '../../data/changes.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { Fields } from '../actions/action-form.tsx';
import { formatRelease, formatSize } from '../panels/fleet-status.tsx';

const WORKERS_MAX = 99_999;

interface Props {
  readonly fleet: FleetReport;
  readonly onClose: () => void;
}

/** Sets a fixed number of workers, or a range for autoscaling. */
export function ScaleDialog({ fleet, onClose }: Props) {
  const [{ name, revision, spec }] = useState(fleet);
  const [isAutomatic, setAutomatic] = useState(spec.scale !== undefined);
  const [min, setMin] = useState(String(spec.scale?.min ?? spec.count));
  const [max, setMax] = useState(String(spec.scale?.max ?? spec.count * 2));
  const change = ({ optional }: Fields) =>
    scaleFleet(
      { name, revision },
      {
        workers: isAutomatic ? { min: Number(min), max: Number(max) } : Number(min),
        comment: optional('comment'),
      },
    );
  const field = (label: string, value: string, onInput: (value: string) => void) => (
    <label class="field">
      {label}
      <input
        type="number"
        required
        min={0}
        max={WORKERS_MAX}
        value={value}
        onInput={({ currentTarget }) => onInput(currentTarget.value)}
      />
    </label>
  );
  return (
    <ActionDialog title={`Scale fleet ${name}`} verb="Scale" change={change} onClose={onClose}>
      {field(isAutomatic ? 'Minimum workers' : `Workers${spec.per === 'host' ? ' per host' : ''}`, min, setMin)}
      {isAutomatic && field('Maximum workers', max, setMax)}
      <label class="choice">
        <input type="checkbox" checked={isAutomatic} onChange={() => setAutomatic(!isAutomatic)} />
        Autoscale by backlog
      </label>
      <CommentField />
    </ActionDialog>
  );
}

/** Confirms a rollback to a revision. */
export function RollbackDialog({ fleet, to, onClose }: Props & { readonly to: FleetReport['revisions'][number] }) {
  const [{ name, revision }] = useState(fleet);
  return (
    <ActionDialog
      title={`Roll back ${name} to revision ${to.revision}?`}
      verb="Roll back"
      change={({ optional }) => rollBackFleet({ name, revision }, { to: to.revision, comment: optional('comment') })}
      onClose={onClose}
    >
      <p>
        A rolling deployment restores all settings of that revision. Release: {formatRelease(to.spec)}. Workers:{' '}
        {formatSize(to.spec)}.
      </p>
      <CommentField />
    </ActionDialog>
  );
}

function CommentField() {
  return (
    <label class="field">
      Comment (optional)
      <input name="comment" maxLength={500} autocomplete="off" />
    </label>
  );
}
