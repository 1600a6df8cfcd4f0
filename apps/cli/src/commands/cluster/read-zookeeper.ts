import { bracketIpv6 } from '@reeve/base';
import { parseAddresses, sendWord } from '@reeve/console/ensemble';
import type { CallOptions, Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { type Capacity, readCapacity } from '@reeve/task-store';
import { clientTls } from '../../input/tls-files.ts';
import type { Settings } from '../../settings.ts';
import { checkCapacity, listZooKeeperProblems, WORDS, type ZooKeeperProblem } from './zookeeper-problems.ts';

/** Checks the capacity and the settings of Apache ZooKeeper. Reeve's own coordinators report their problems themselves. */
export async function readZooKeeperProblems(
  reeve: Reeve,
  settings: Pick<Settings, 'connect' | 'tls'>,
  options: CallOptions,
): Promise<readonly ZooKeeperProblem[]> {
  const capacity = await readOwnCapacity(reeve, options);
  if (capacity.server === 'reeve') return [];
  const { tls } = clientTls(settings.tls);
  const servers = parseAddresses(settings.connect).map(async (target) => {
    const answers = await Promise.all(WORDS.map(async (word) => [word, await sendWord(word, target, tls)] as const));
    return { address: `${bracketIpv6(target.host)}:${target.port}`, ...Object.fromEntries(answers) };
  });
  return listZooKeeperProblems(capacity, await Promise.all(servers));
}

/** Like `readZooKeeperProblems`, for the capacity alone. */
export async function readCapacityProblems(reeve: Reeve, options: CallOptions): Promise<readonly string[]> {
  const capacity = await readOwnCapacity(reeve, options);
  return capacity.server === 'reeve' ? [] : checkCapacity(capacity).map(({ message }) => message);
}

function readOwnCapacity(reeve: Reeve, options: CallOptions): Promise<Capacity> {
  const { connection, layout } = getSession(reeve);
  return connection.run((client, request) => readCapacity(client, layout.root, request), options);
}
