import type { Registry } from '@prometheus-io/client';
import type { Logger } from '@reeve/base';
import type { Guard } from '../auth/guard.ts';
import type { SignIn } from '../auth/set-up-sign-in.ts';
import type { ConsoleState } from '../console-state.ts';
import type { EventBroadcaster } from './event-broadcaster.ts';
import type { Gateway } from './gateway.ts';
import type { RequestLimits } from './request-limits.ts';

export interface ServerOptions extends SignIn {
  readonly state: ConsoleState;
  readonly guard: Guard;
  readonly limits: RequestLimits;
  /** `api`: only what applications, browsers with task tokens and HTTP workers need. */
  readonly serves: 'all' | 'api';
  readonly live: EventBroadcaster;
  /** Registry served at `/metrics`. The server adds its own metrics. */
  readonly registry: Registry;
  readonly readMetrics: () => Promise<string>;
  readonly gateway?: Gateway | undefined;
  readonly logger: Logger;
}
