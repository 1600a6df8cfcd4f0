// Apart from `TASK_OPTIONS`, so that `reeve/http` does not carry its descriptions and schemas.
import type { SubmitOptions, TaskOptionAliases, TaskOptions } from './submit-options.ts';

/** How an alias is converted to the canonical option. */
export type AliasKind = 'duration' | 'memory' | 'once';

export const CANONICAL_OPTIONS = Object.keys({
  id: 0,
  queue: 0,
  priority: 0,
  fairnessKey: 0,
  delayMs: 0,
  runAt: 0,
  timeoutMs: 0,
  startWithinMs: 0,
  deadlineMs: 0,
  retries: 0,
  backoffMs: 0,
  backoffMaxMs: 0,
  repeat: 0,
  keys: 0,
  keepOrder: 0,
  cost: 0,
  unique: 0,
  debounce: 0,
  on: 0,
  memoryMb: 0,
  needs: 0,
  shards: 0,
  shard: 0,
  eachHost: 0,
  parallel: 0,
  tags: 0,
  sensitive: 0,
  encryptionKeyId: 0,
  retain: 0,
  notify: 0,
  retryOf: 0,
  trace: 0,
} satisfies Record<keyof TaskOptions, 0>);

export const OPTION_ALIASES: Readonly<
  Record<keyof TaskOptionAliases, { readonly of: keyof TaskOptions; readonly kind: AliasKind }>
> = {
  delay: { of: 'delayMs', kind: 'duration' },
  timeout: { of: 'timeoutMs', kind: 'duration' },
  startWithin: { of: 'startWithinMs', kind: 'duration' },
  deadline: { of: 'deadlineMs', kind: 'duration' },
  backoff: { of: 'backoffMs', kind: 'duration' },
  backoffMax: { of: 'backoffMaxMs', kind: 'duration' },
  once: { of: 'repeat', kind: 'once' },
  memory: { of: 'memoryMb', kind: 'memory' },
};

export const OPTION_NAMES = [...CANONICAL_OPTIONS, ...Object.keys(OPTION_ALIASES)] as readonly (keyof SubmitOptions)[];

export function isAlias(name: string): name is keyof TaskOptionAliases {
  return Object.hasOwn(OPTION_ALIASES, name);
}
