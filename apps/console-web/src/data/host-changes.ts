import type { HostSettings } from '@reeve/console/answers';
import { patch } from './api.ts';
import { lastChange } from './queue-changes.ts';

interface HostChange {
  readonly drain: false | { readonly reason?: string; readonly forMs?: number };
}

/** Drains or resumes a host, and records how to undo it. @throws RequestError */
export async function changeHost({ host, drain }: HostSettings, change: HostChange): Promise<void> {
  const path = `/hosts/${encodeURIComponent(host)}`;
  await patch(path, change);
  const text = change.drain === false ? `Host ${host} resumed.` : `Host ${host} drained.`;
  lastChange.set({ text, undo: () => patch(path, { drain: remainingDrain(drain) }) });
}

/** Restores a drain for the remainder of its original duration. */
function remainingDrain(drain: HostSettings['drain']): HostChange['drain'] {
  if (drain === undefined) return false;
  const { reason, until } = drain;
  const leftMs = until === undefined ? undefined : until - Date.now();
  if (leftMs !== undefined && leftMs <= 0) return false;
  return { ...(reason !== undefined && { reason }), ...(leftMs !== undefined && { forMs: leftMs }) };
}
