import type { Logger } from '@reeve/base';
import type { AttemptRequests, AttemptResult, AttemptSpec, RunnerUser, RunOptionsByHandler } from '@reeve/execution';
import type { RunnerSettings } from '../protocol/messages.ts';

/** What a process of handlers is made of, whether many attempts share it or not. */
export interface HandlerProcessOptions<Events extends HandlerProcessEvents> {
  readonly entry: URL;
  readonly settings: RunnerSettings;
  readonly user: RunnerUser | undefined;
  readonly memoryMaxMb: number | undefined;
  readonly leaseMs: number;
  /** Which version of the handlers' files it loads. */
  readonly version: number;
  readonly logger: Logger;
  readonly onOutput?: ((line: string) => void) | undefined;
  readonly requests: AttemptRequests | undefined;
  readonly events: Events;
}

/** What any process of handlers tells. */
export interface HandlerProcessEvents {
  ready(handlers: readonly string[], manners: RunOptionsByHandler, version: number): void;
  unloadable(module: string, message: string): void;
  /** It waits for another task, or goes on. */
  waits(execution: AttemptSpec, state: 'waits' | 'goes_on'): void;
  ended(execution: AttemptSpec, end: AttemptResult, ms: number): void;
}
