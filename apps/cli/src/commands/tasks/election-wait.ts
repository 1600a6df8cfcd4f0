import type { Context, Patience } from '../../context.ts';

/** How long the coordinators may take to elect a leader, milliseconds; as long as any other operation of the SDK. */
const ELECTION_MS_MAX = 30_000;

/** Has a command wait while the coordinators elect a leader, and say so. */
export function overElections({ output }: Context): Patience {
  return { election: { waitMs: ELECTION_MS_MAX, onWait: ({ message }) => output.note(`${message}; still trying`) } };
}
