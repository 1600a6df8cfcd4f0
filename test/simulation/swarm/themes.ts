import type { FaultName } from '../faults.ts';
import type { OperatorActionName } from './operator.ts';
import type { ArgName, Op } from './program.ts';

/** `stream` repeats a submit, `retention` keeps only one or two finished tasks, and `saga` ends programs with a clean-up. */
export type Feature = ArgName | Op | OperatorActionName | FaultName | 'retention' | 'stream' | 'saga';

/** Features that get deep only together. A seed with a theme enables them all, and draws a few more. */
export const THEMES = {
  durable: [
    'durable',
    'signal',
    'sendMs',
    'waitMs',
    'sleep',
    'all',
    'race',
    'try',
    'failures',
    'attempts',
    'retry-task',
  ],
  'clean-up': [
    'durable',
    'try',
    'finally',
    'rethrows',
    'sleep',
    'child',
    'failures',
    'attempts',
    'hangs',
    'cancel-task',
  ],
  sagas: ['saga', 'durable', 'cancel-task', 'retry-task', 'sleep', 'stream', 'pair', 'unique', 'pause-tasks'],
  undo: ['durable', 'undo', 'all', 'try', 'failures', 'attempts', 'sleep', 'hangs', 'cancel-task', 'retry-task'],
  families: [
    'durable',
    'child',
    'ownId',
    'gather',
    'cancels',
    'try',
    'failures',
    'retention',
    'retry-task',
    'cancel-task',
  ],
  shards: ['durable', 'shards', 'parallel', 'failures', 'retry-task', 'cancel-task'],
  broadcasts: ['eachHost', 'hangs', 'failures', 'retries', 'leave', 'retry-task'],
  unique: ['unique', 'stream', 'delayMs', 'successor', 'cancel-task', 'retry-task'],
  joins: ['durable', 'child', 'gather', 'unique', 'sleep', 'retain', 'retention', 'retry-task', 'pause-tasks'],
  debounce: ['debounceMs', 'maxWaitMs', 'stream', 'defers', 'deferMs', 'failures', 'retries', 'backoffMs'],
  keys: ['serial', 'pair', 'queue', 'priority', 'stream', 'durable', 'sleep', 'failures', 'retries', 'backoffMs'],
  order: ['serial', 'keepOrder', 'stream', 'failures', 'retries', 'backoffMs', 'defers', 'deferMs', 'kill', 'stop'],
  presets: ['preset', 'serial', 'stream', 'failures', 'retries', 'deadlineMs', 'retry-task', 'kill', 'stop', 'drain'],
  rates: ['tokens', 'cost', 'metered', 'priority', 'stream'],
  holds: ['pair', 'stream', 'defers', 'deferMs', 'holds'],
  resources: ['cpu', 'gpu', 'stream', 'durable', 'sleep', 'priority'],
  deadlines: [
    'deadlineMs',
    'startWithinMs',
    'timeoutMs',
    'stepTimeoutMs',
    'hangs',
    'deaf',
    'delayMs',
    'pair',
    'retry-task',
  ],
  failover: ['slow', 'serial', 'pair', 'stream', 'defers', 'deferMs', 'holds', 'disconnect', 'stop'],
  drains: ['durable', 'child', 'sleep', 'finally', 'cancel-task', 'drain', 'kill'],
} as const satisfies Record<string, readonly Feature[]>;
