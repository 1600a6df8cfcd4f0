import type { OpName } from '@reeve/wire';

/** Operations that some servers lack, with the required ZooKeeper version and a workaround. */
const REQUIREMENTS: Partial<Record<OpName, string>> = {
  addWatch: 'persistent watches require ZooKeeper 3.6 or later; use one-shot watches (exists, getData, getChildren)',
  setWatches2: 'persistent watches require ZooKeeper 3.6 or later; use one-shot watches (exists, getData, getChildren)',
  removeWatches: 'removing watches requires ZooKeeper 3.5 or later; a one-shot watch is removed when it fires',
  multiRead: 'batched reads require ZooKeeper 3.6 or later; read one znode at a time',
  createContainer: 'container znodes require ZooKeeper 3.5.1 or later; delete the parent after its last child instead',
  createTTL: 'TTL znodes require ZooKeeper 3.5.3 or later with zookeeper.extendedTypesEnabled=true',
  getEphemerals: "listing ephemeral znodes requires ZooKeeper 3.6 or later; check ephemeralOwner in each znode's stat",
  getAllChildrenNumber: 'counting descendants requires ZooKeeper 3.6 or later; call getChildren recursively',
};

/**
 * How often the server may close the connection on one request before the operation counts as unsupported. The
 * threshold is high because proxies can close connections by coincidence, and callers treat the error as permanent.
 */
const CLOSINGS_MAX = 6;
/** The same threshold for connections lost for any reason. */
const LOSSES_MAX = 10;

/** The error message for an operation that the server rejected as unimplemented. */
export function unsupportedMessage(op: OpName): string {
  return `the server does not support ${op}: ${REQUIREMENTS[op] ?? 'use a server that implements it'}`;
}

/** How many connections were lost while a request was pending, and how many of those the server closed. */
interface Losses {
  readonly losses: number;
  readonly closings: number;
}

/**
 * Returns an error message if a request has lost too many connections, or `undefined` if it should be retried. Older
 * servers close the connection when they receive an unknown operation.
 */
export function lossMessage(op: OpName, { losses, closings }: Losses): string | undefined {
  if (REQUIREMENTS[op] === undefined || (closings < CLOSINGS_MAX && losses < LOSSES_MAX)) return undefined;
  return `the connection was closed ${losses} times during ${op}, so the server probably does not support it: ${REQUIREMENTS[op]}`;
}
