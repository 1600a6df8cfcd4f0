import type { Fleets } from '@reeve/operations/fleets/fleets';
import { type Context, withClient } from './context.ts';

/** Runs `work` with the fleets and hosts of the namespace, in a new session. */
export async function withFleets<T>(context: Context, work: (fleets: Fleets) => Promise<T>): Promise<T> {
  const { Fleets } = await import('@reeve/operations/fleets/fleets');
  return withClient(context, (client) => work(new Fleets(client, context.settings.root)));
}
