import type { ProcessResources } from '@reeve/agent/expire-session';
import type { Gateway } from '@reeve/console';
import type { TextOptions } from '@reeve/coordinator';
import type { Report } from '../report-error.ts';

/** An IPC message from a child to the `reeve` that started it. */
export type ToParent =
  | { readonly kind: 'ready'; readonly facts: Readonly<Record<string, unknown>> }
  | { readonly kind: 'failed'; readonly report: Report }
  /** What to clean up if the child dies. */
  | { readonly kind: 'resources'; readonly resources: ProcessResources }
  /** The child received a stop signal, and the parent decides what to do. */
  | { readonly kind: 'signalled' }
  /** The child has loaded its code, and waits for `start`. */
  | { readonly kind: 'loaded' }
  /** Undefined if the probe failed, or the child has none. */
  | { readonly kind: 'probed'; readonly topic: keyof Probe; readonly answer: unknown };

/** An IPC message from the parent to a child. */
export type FromParent =
  { readonly kind: 'stop' } | { readonly kind: 'start' } | { readonly kind: 'probe'; readonly topic: keyof Probe };

/** The result of a health check. The reason is shown without authentication. */
export type Health = { readonly status: 'ok' } | { readonly status: 'unavailable'; readonly reason: string };

/** Reports on a service to `reeve serve`. */
export interface Probe {
  health(): Health | Promise<Health>;
  /** In the Prometheus text format. */
  metrics(): Promise<string>;
}

/** The settings of a component of `reeve serve` that its command has no flag for. */
export interface Instructions {
  readonly zooCfg?: TextOptions;
  readonly gateway?: Gateway;
}

export const INSTRUCTIONS_VARIABLE = 'REEVE_INSTRUCTIONS';

/** Defined only in a component of `reeve serve`. */
export const instructions: Instructions | undefined = takeInstructions();

/** Removes the variable, so that tasks and fleet workers do not inherit it. */
function takeInstructions(): Instructions | undefined {
  const text = process.env[INSTRUCTIONS_VARIABLE];
  delete process.env[INSTRUCTIONS_VARIABLE];
  return text === undefined || process.send === undefined ? undefined : (JSON.parse(text) as Instructions);
}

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

/** In a component of `reeve serve`, waits until the coordinator runs. All components load their code meanwhile. */
export async function waitForTurn(): Promise<void> {
  if (instructions === undefined) return;
  await new Promise<void>((resolve) => {
    process.on('message', ({ kind }: FromParent) => kind === 'start' && resolve());
    void sendToParent({ kind: 'loaded' });
  });
}

/** Answers the probes of `reeve serve`. A service without its own is healthy while it answers. */
export function answerProbes(probe: Partial<Probe> = {}): void {
  if (instructions === undefined) return;
  const complete: Probe = { health: () => ({ status: 'ok' }), metrics: async () => '', ...probe };
  const run = async (topic: keyof Probe) => complete[topic]();
  process.on('message', async (message: FromParent) => {
    if (message.kind !== 'probe') return;
    const { topic } = message;
    await sendToParent({ kind: 'probed', topic, answer: await run(topic).catch(() => undefined) });
  });
}

/** Converts the reason why a service is unhealthy, if it is. */
export function toHealth(problem: string | undefined): Health {
  return problem === undefined ? { status: 'ok' } : { status: 'unavailable', reason: problem };
}
