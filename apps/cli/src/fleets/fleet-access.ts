import type { FleetStore, FleetWritten, StoredFleet } from '@reeve/fleets';
import { CliError } from '../cli-error.ts';
import { type Context, withClient } from '../context.ts';
import { EXIT_CODES } from '../exit-codes.ts';
import { ownName } from '../input/local-identity.ts';

/** How often a change is made again that somebody else's came before. */
const TRIES = 5;

/** Opens a session and does `work` with the fleets. */
export async function withFleets<T>(context: Context, work: (store: FleetStore) => Promise<T>): Promise<T> {
  const { FleetStore } = await import('@reeve/fleets');
  return withClient(context, (client) => work(new FleetStore(client, context.settings.root)));
}

/** What agents and workers want to hear from whoever asks them for releases and logs. */
export async function fleetToken(context: Context): Promise<string> {
  const { newToken } = await import('@reeve/agent/token-server');
  return withFleets(context, (store) => store.ensureToken(newToken()));
}

/** The fleet with this name. @throws CliError `not_found` */
export async function fleetNamed(store: FleetStore, name: string): Promise<StoredFleet> {
  const found = await store.fleet(name);
  if (found !== undefined) return found;
  const facts = { code: 'not_found', exitCode: EXIT_CODES.notFound, advice: 'reeve fleet list shows all.' } as const;
  throw new CliError(facts, `there is no fleet ${name}`);
}

/** Writes, and again from the start where somebody else has written meanwhile. `write` says how it went. */
export async function untilWritten(write: () => Promise<FleetWritten>): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    const written = await write();
    if (written === 'written') return;
    const facts = { code: 'refused', exitCode: EXIT_CODES.refused } as const;
    if (written === 'not_initialised') {
      const advice = 'Start a master of this release: reeve master, or reeve up.';
      throw new CliError({ ...facts, advice }, 'no master here knows fleets');
    }
    if (written === 'still_planned') {
      const advice = 'Try again when a master is primary: reeve masters shows them.';
      throw new CliError({ ...facts, advice }, 'a fleet with this name was deleted, and its workers still run');
    }
    if (tries === TRIES) throw new CliError(facts, 'others change the same at this moment; try again');
  }
}

/** Who changes something, for the history: the user and the host unless given. */
export function authorOf({ author }: { readonly author?: string }): string {
  return author ?? ownName();
}
