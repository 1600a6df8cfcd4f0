import type { ProcessResources } from '@reeve/agent/expire-session';
import type { Report } from '../report-error.ts';

/** An IPC message from a child to the `reeve` that started it. */
export type ToParent =
  | { readonly kind: 'ready'; readonly facts: Readonly<Record<string, unknown>> }
  | { readonly kind: 'failed'; readonly report: Report }
  /** What to clean up if the child dies. */
  | { readonly kind: 'resources'; readonly resources: ProcessResources }
  /** The child received a stop signal, and the parent decides what to do. */
  | { readonly kind: 'signalled' };

/** An IPC message from the parent to a child. */
export type FromParent = { readonly kind: 'stop' };

/** Carries the parent's pid to its children. */
const PARENT_VARIABLE = 'REEVE_PARENT_PID';

/** The environment variables to set for a `reeve` child. */
export function parentEnvironment(): Readonly<Record<string, string>> {
  return { [PARENT_VARIABLE]: String(process.pid) };
}

/**
 * Whether the parent is a `reeve` that reports errors for this process. Both checks are needed: other programs also
 * open IPC channels, and processes started by tasks inherit the variable.
 */
export function isSupervised(): boolean {
  return hasParent() && process.env[PARENT_VARIABLE] === String(process.ppid);
}

/** Whether this process has an IPC channel to its parent. */
function hasParent(): boolean {
  return process.connected === true && process.send !== undefined;
}

/** Sends a message to the parent, if there is one. Resolves once it is sent. */
export function sendToParent(message: ToParent): Promise<void> {
  return new Promise((resolve) => {
    if (hasParent()) process.send?.(message, undefined, undefined, () => resolve());
    else resolve();
  });
}

/** Calls `listener` when the parent exits. A child must not outlive its parent. */
export function onParentGone(listener: () => void): void {
  if (hasParent()) process.once('disconnect', listener);
}

/** Calls `listener` when the parent `reeve` requests a stop or exits, or at once if it has already exited. */
export function onStopRequest(listener: () => void): void {
  if (process.send === undefined || process.env[PARENT_VARIABLE] === undefined) return;
  if (process.connected !== true) return listener();
  process.once('disconnect', listener);
  process.on('message', (message: FromParent) => {
    if (message.kind === 'stop') listener();
  });
}
