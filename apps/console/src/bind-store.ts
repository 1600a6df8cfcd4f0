import type { Coordination, RequestOptions } from '@reeve/client';
import type { Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';

/** Runs `work` with a store on a live client, and repeats it after a transient error. */
export type WithStore<Store> = <T>(work: (store: Store) => Promise<T>) => Promise<T>;

export function bindStore<Store>(
  reeve: Reeve,
  StoreClass: new (client: Coordination, root: string) => Store,
  options: Pick<RequestOptions, 'signal' | 'timeoutMs'> = {},
): WithStore<Store> {
  const { connection, layout } = getSession(reeve);
  return (work) => connection.run((client) => work(new StoreClass(client, layout.root)), options);
}
