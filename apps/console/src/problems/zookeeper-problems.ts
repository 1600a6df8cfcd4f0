import { formatMebibytes } from '@reeve/base';
import { MEBIBYTE } from '@reeve/base/units';
import { ZNODE_HEAP_BYTES } from '@reeve/client';
import type { Capacity } from '@reeve/task-store';

/** The four-letter words that reveal settings. By default, ZooKeeper answers none of them. */
export const WORDS = ['conf', 'cons', 'envi', 'mntr'] as const;

/** A server's answers. A check is skipped if they lack its figures. */
export type ServerAnswers = { readonly address: string } & { readonly [Word in (typeof WORDS)[number]]?: string };

export interface ZooKeeperProblem {
  readonly severity: 'warning' | 'critical';
  /** The server and the check. */
  readonly subject: string;
  readonly message: string;
}

type ZooKeeperCapacity = Extract<Capacity, { readonly server: 'zookeeper' }>;

const NEARLY_FULL_SHARE = 0.75;
/** The heap for the last 500 transactions at the size of the largest records, and for the server itself. */
const RESERVED_HEAP_BYTES = 450 * MEBIBYTE;
/** Results may exceed the capacity, and the garbage collector needs room. */
const HEAP_PER_CAPACITY = 1.25;
/** The default of workers. */
const SESSION_TIMEOUT_MS = 10_000;
const CONNECTIONS_SHARE = 0.8;
/** A purge keeps three snapshots, and ZooKeeper takes the next one after at most 4 GiB of logs. */
const PURGED_BYTES_MAX = 16 * 1024 * MEBIBYTE;

/** Lists what hurts, or soon will, about a cluster on Apache ZooKeeper. */
export function listZooKeeperProblems(
  capacity: ZooKeeperCapacity,
  servers: readonly ServerAnswers[],
): readonly ZooKeeperProblem[] {
  const warnings = servers.flatMap((server) =>
    Object.entries({
      heap: checkHeap,
      sessions: checkSessions,
      connections: checkConnections,
      files: checkFiles,
    }).flatMap(([name, check]): readonly ZooKeeperProblem[] => {
      const problem = check(server, capacity);
      const [subject, message] = [`${server.address} ${name}`, `ZooKeeper ${server.address} ${problem}`];
      return problem === undefined ? [] : [{ severity: 'warning', subject, message }];
    }),
  );
  return [...checkCapacity(capacity), ...warnings];
}

/** Reports a cluster that is full, or nearly so. */
export function checkUsage({ usedBytes, capacityBytes }: ZooKeeperCapacity): ZooKeeperProblem | undefined {
  const usage = `Reeve uses ${formatMebibytes(usedBytes)} of its capacity of ${formatMebibytes(capacityBytes)} on ZooKeeper`;
  const advice = 'drain or delete a backlog, or see "reeve coordinator capacity --help"';
  if (usedBytes >= capacityBytes)
    return { severity: 'critical', subject: 'usage', message: `${usage}, and refuses new work; ${advice}` };
  if (usedBytes >= NEARLY_FULL_SHARE * capacityBytes)
    return { severity: 'warning', subject: 'usage', message: `${usage}; ${advice}` };
  return undefined;
}

function checkCapacity(capacity: ZooKeeperCapacity): readonly ZooKeeperProblem[] {
  const problem = checkUsage(capacity);
  if (problem !== undefined) return [problem];
  const message =
    'ZooKeeper does not count this namespace, so a backlog can exhaust its heap; start a master that may create znodes below /zookeeper/quota';
  return capacity.isCounted ? [] : [{ severity: 'warning', subject: 'quota', message }];
}

function checkHeap({ envi, mntr }: ServerAnswers, { usedBytes, capacityBytes }: ZooKeeperCapacity): string | undefined {
  const heapBytes = findNumber(envi, 'os.memory.max') * MEBIBYTE;
  const treeBytes =
    findNumber(mntr, 'zk_approximate_data_size') + findNumber(mntr, 'zk_znode_count') * ZNODE_HEAP_BYTES;
  // That size includes the paths, which ZNODE_HEAP_BYTES has too. A tenth of the tree allows for them.
  const otherBytes = Math.max(0, 0.9 * treeBytes - usedBytes) || 0;
  const neededBytes = RESERVED_HEAP_BYTES + HEAP_PER_CAPACITY * capacityBytes + otherBytes;
  if (!(heapBytes < neededBytes)) return undefined;
  return (
    `has a heap of ${formatMebibytes(heapBytes)}, but needs ${formatMebibytes(neededBytes)} for Reeve's capacity and ` +
    'its other data; raise ZK_SERVER_HEAP, or lower the capacity with "reeve coordinator capacity --set"'
  );
}

function checkSessions({ conf }: ServerAnswers): string | undefined {
  const maxMs = findNumber(conf, 'maxSessionTimeout');
  if (!(maxMs < SESSION_TIMEOUT_MS)) return undefined;
  return `ends sessions after ${maxMs} ms, so a short pause loses a worker; set maxSessionTimeout to ${SESSION_TIMEOUT_MS} or more`;
}

function checkConnections({ conf, cons = '' }: ServerAnswers): string | undefined {
  const max = findNumber(conf, 'maxClientCnxns');
  const byHost = Map.groupBy(cons.matchAll(/^ \/(\S+):\d+\[/gm), ([, host]) => host);
  const [host, connections] = [...byHost].find(([, own]) => max > 0 && own.length >= CONNECTIONS_SHARE * max) ?? [];
  return connections && `has ${connections.length} of at most ${max} connections from ${host}; raise maxClientCnxns`;
}

function checkFiles({ conf }: ServerAnswers): string | undefined {
  // Both sizes are those of one directory, unless dataLogDir is set.
  const bytes = Math.max(findNumber(conf, 'dataDirSize'), findNumber(conf, 'dataLogSize'));
  if (!(bytes > PURGED_BYTES_MAX)) return undefined;
  return `keeps ${formatMebibytes(bytes)} of logs and snapshots; set autopurge.purgeInterval=1`;
}

/** Returns NaN if the answer has no line `name=number`, or with a tab for `=`. */
function findNumber(answer: string | undefined, name: string): number {
  return Number(new RegExp(`^${RegExp.escape(name)}[=\t](\\d+)`, 'm').exec(answer ?? '')?.[1]);
}
