import type { Logger } from '@reeve/base';
import type { AttemptRequests, AttemptSpec, OnEnd, RunnerUser, StartAnswer } from '@reeve/execution';
import type { RunnerSettings } from '../protocol/messages.ts';

/** What a pool is made of. */
export interface PoolOptions {
  /** The most attempts that run at the same time; `resize` changes it. */
  readonly slots: number;
  /** `shared`: attempts of handlers run in few processes, many at the same time; else each has one of its own. */
  readonly processes?: 'own' | 'shared';
  readonly settings: RunnerSettings;
  /** `files`: changed handlers are loaded at once, rather than when the next runner starts. */
  readonly watch?: 'files' | undefined;
  readonly memoryMaxMb: number | undefined;
  /** As whom attempts run; as the worker unless given. */
  readonly user?: RunnerUser | undefined;
  readonly logger: Logger;
  /** Hears each line that runners write; unless given, the log has them at `debug`. */
  readonly onOutput?: ((line: string) => void) | undefined;
  readonly onEnd: OnEnd;
  /** Told the names of the handlers when their files have changed, and are in use. */
  readonly onHandlers?: (handlers: readonly string[]) => void;
  /** Called when attempts have begun to wait for other tasks, or go on: `extraSlots` has changed. */
  readonly onSlots?: () => void;
  /** Tells the primary of a start that is to be announced; everything may start unless given. */
  readonly announceStart?: (execution: AttemptSpec) => Promise<StartAnswer>;
  /** Serves what handlers ask for while they run. */
  readonly requests?: AttemptRequests | undefined;
  /** Told whenever a runner has started, before it is sent anything, or is gone: the process ids of all. */
  readonly onRunners?: (pids: readonly number[]) => void;
  /** The folder that holds the programs of the runners. */
  readonly runners?: URL;
}
