import type { ConnectWait, Context } from '@reeve/command/context';

/** How long to wait for a leader election. Matches the default timeout of SDK operations. */
const ELECTION_MS_MAX = 30_000;

/** Connection options that wait out a coordinator leader election and print a notice. */
export function waitForElection({ output }: Context): ConnectWait {
  return { election: { waitMs: ELECTION_MS_MAX, onWait: ({ message }) => output.note(`${message}; still trying`) } };
}
