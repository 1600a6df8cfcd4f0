import type { Logger } from '@reeve/base';
import type { Registry } from 'prom-client';
import type { ConsoleState } from '../following/console-state.ts';
import type { Guard } from './guard.ts';
import type { Live } from './live.ts';

export interface ServerParts {
  readonly state: ConsoleState;
  readonly guard: Guard;
  readonly live: Live;
  /** Registry served at `/metrics`. The server adds its own metrics. */
  readonly registry: Registry;
  readonly logger: Logger;
}
