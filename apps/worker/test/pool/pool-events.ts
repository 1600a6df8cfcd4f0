import type { PoolEvents } from '@reeve/execution';

/** Pool callbacks that ignore everything and allow every start. */
export const IGNORED_EVENTS: PoolEvents = {
  onEnd: () => {},
  onHandlers: () => {},
  onSlots: () => {},
  announceStart: async () => 'announced',
  requests: {
    stream: () => {},
    flush: async () => undefined,
    journal: async () => ({ kind: 'taken' }),
    save: async () => 'saved',
    child: async () => ({ kind: 'done' }),
    output: () => {},
    progress: () => {},
  },
};
