import type { SignalAuditEntry } from '@reeve/tasks';
import { type AuditEntry, type AuditEvent, toAuditEntry } from '@reeve/tasks/audit';

const SIGNAL_CALLS: Readonly<Record<SignalAuditEntry['source'], string>> = {
  sdk: 'task.sendSignal()',
  cli: 'reeve tasks signal',
  http: 'POST /tasks/{id}/signals/{name}',
};

export function toSignalEntry(signal: SignalAuditEntry, id: string): AuditEntry {
  const { source, by = 'unknown', address, taskId, name, at, isVerified } = signal;
  const event: AuditEvent = {
    by,
    ...(isVerified ? { address } : { unverified: true }),
    action: 'task.signal',
    object: `task:${taskId}`,
    call: SIGNAL_CALLS[source],
    about: { id: taskId, name },
  };
  return toAuditEntry(event, { id, firstAt: at, lastAt: at });
}
