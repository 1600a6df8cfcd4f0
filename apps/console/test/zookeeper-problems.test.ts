import { expect, test } from '@jest/globals';
import { MEBIBYTE } from '@reeve/base/units';
import { listZooKeeperProblems, type ServerAnswers } from '../src/problems/zookeeper-problems.ts';

const CAPACITY = { server: 'zookeeper', capacityBytes: 400 * MEBIBYTE, usedBytes: 0, isCounted: true } as const;
const toCons = (host: string, count: number): string => ` /${host}:40000[1](queued=0,recved=1,sent=1)\n`.repeat(count);
const DEFAULTS: ServerAnswers = {
  address: 'zk:2181',
  conf: 'dataDirSize=67108880\ndataLogSize=67108880\nmaxClientCnxns=60\nmaxSessionTimeout=40000\n',
  cons: toCons('10.0.0.1', 30) + toCons('10.0.0.2', 30),
  envi: 'Environment:\nos.memory.free=40MB\nos.memory.max=1000MB\n',
  mntr: 'zk_znode_count\t3000\nzk_approximate_data_size\t90000\n',
};

test('a default ZooKeeper has no problem, whether or not it answers the words', () => {
  const silent = { address: 'zk:2182', conf: 'conf is not executed because it is not in the whitelist.\n' };
  expect(listZooKeeperProblems(CAPACITY, [DEFAULTS, silent])).toEqual([]);
});

test.each<[Partial<ServerAnswers>, RegExp]>([
  [{ envi: 'os.memory.max=512MB' }, /heap of 512 MiB, but needs 951 MiB/],
  [{ mntr: 'zk_znode_count\t500000\nzk_approximate_data_size\t0' }, /heap of 1000 MiB, but needs 1122 MiB/],
  [{ conf: 'maxSessionTimeout=4000' }, /maxSessionTimeout/],
  [{ conf: `dataDirSize=100\ndataLogSize=${20 * 2 ** 30}` }, /20480 MiB.*autopurge/],
  [{ cons: toCons('[0:0:0:0:0:0:0:1]', 50) }, /50 of at most 60 connections from \[0:0:0:0:0:0:0:1\]/],
])('a setting that will hurt is a warning (row %#)', (answers, message) => {
  expect(listZooKeeperProblems(CAPACITY, [{ ...DEFAULTS, ...answers }])).toMatchObject([
    { severity: 'warning', message: expect.stringMatching(message) },
  ]);
});

test.each([
  [{ usedBytes: 299 * MEBIBYTE }, []],
  [{ usedBytes: 300 * MEBIBYTE }, ['warning']],
  [{ usedBytes: 400 * MEBIBYTE }, ['critical']],
  [{ isCounted: false }, ['warning']],
])('the usage %j is reported as %j', (usage, severities) => {
  expect(listZooKeeperProblems({ ...CAPACITY, ...usage }, []).map(({ severity }) => severity)).toEqual(severities);
});
