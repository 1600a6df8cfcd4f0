import type { HostSettings } from '@reeve/console/answers';
import { drainHost } from '../../data/changes.ts';
import { countText } from '../text/format.ts';
import { HoldButton, HoldDialog } from './hold-button.tsx';

interface Props {
  readonly host: HostSettings;
  /** Opens the confirmation dialog. */
  readonly onConfirm: () => void;
}

/** Drains or resumes a host. */
export function DrainButton({ host, onConfirm }: Props) {
  return (
    <HoldButton
      verb="Drain"
      what={`host ${host.host}`}
      isHeld={host.drain !== undefined}
      letter="d"
      onConfirm={onConfirm}
      resume={() => drainHost(host, false)}
    />
  );
}

/** The host to drain and the effect on its tasks. */
export interface Draining {
  readonly host: string;
  /** Number of tasks assigned to the host's workers. */
  readonly tasks: number;
  /** Whether workers on other hosts accept tasks. */
  readonly hasOtherHosts: boolean;
  /** Whether the host's agent runs fleet workers. */
  readonly hasFleetWorkers: boolean;
}

export function DrainDialog({
  host,
  tasks,
  hasOtherHosts,
  hasFleetWorkers,
  onClose,
}: Draining & { readonly onClose: () => void }) {
  return (
    <HoldDialog verb="Drain" what={`host ${host}`} hold={(why) => drainHost({ host }, why)} onClose={onClose}>
      <p>
        Workers on this host receive no new tasks until you resume it.{' '}
        {tasks > 0 && `${countText(tasks, 'assigned task')} will finish.`}
      </p>
      {hasFleetWorkers && <p>Fleet workers move to other hosts that have capacity.</p>}
      {!hasOtherHosts && <p class="error-text">No other host accepts tasks, so new tasks will wait.</p>}
    </HoldDialog>
  );
}
