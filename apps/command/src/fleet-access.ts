import type { FleetStore, FleetWriteResult, StoredFleet } from '@reeve/task-store/fleets';
import { CliError, quote } from './cli-error.ts';
import { type Context, withClient } from './context.ts';
import { EXIT_CODES } from './exit-codes.ts';
import { localIdentity } from './input/local-identity.ts';

/** Maximum number of attempts when concurrent writes conflict. */
const TRIES = 5;

/** Runs `work` with a fleet store in a new session. */
export async function withFleets<T>(context: Context, work: (store: FleetStore) => Promise<T>): Promise<T> {
  const { FleetStore } = await import('@reeve/task-store/fleets');
  return withClient(context, (client) => work(new FleetStore(client, context.settings.root)));
}

/** Returns the bearer token that agents and workers require for releases and logs. */
export async function fleetToken(context: Context): Promise<string> {
  const { newToken } = await import('@reeve/agent/token-server');
  return withFleets(context, (store) => store.ensureToken(newToken()));
}

/** @throws CliError `not_found` */
export async function requireFleet(store: FleetStore, name: string): Promise<StoredFleet> {
  const found = await store.fleet(name);
  if (found !== undefined) return found;
  const facts = {
    code: 'not_found',
    exitCode: EXIT_CODES.notFound,
    advice: 'Run "reeve fleet list" to see all fleets.',
  } as const;
  throw new CliError(facts, `Fleet ${quote(name)} not found`);
}

/** Repeats a read-modify-write until it succeeds without a conflict. */
export async function retryOnConflict(write: () => Promise<FleetWriteResult>): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    const written = await write();
    if (written === 'written') return;
    const facts = { code: 'refused', exitCode: EXIT_CODES.refused } as const;
    if (written === 'not_initialised') {
      const advice = 'Start a master of this version with "reeve serve", "reeve master" or "reeve up".';
      throw new CliError({ ...facts, advice }, 'Fleets are not initialized in this cluster');
    }
    if (written === 'still_planned') {
      const advice = 'Try again once a master is primary. Check with "reeve masters".';
      throw new CliError({ ...facts, advice }, 'A deleted fleet with this name still has running workers');
    }
    if (tries === TRIES) throw new CliError(facts, 'The update conflicted with concurrent changes; try again');
  }
}

/** Returns `--author`, or user@host by default. */
export function resolveAuthor({ author }: { readonly author?: string }): string {
  return author ?? localIdentity();
}
