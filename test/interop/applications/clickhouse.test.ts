import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import {
  accepts,
  type Ensemble,
  eventually,
  freePort,
  startProcess,
  startReeveEnsemble,
  temporaryDirectory,
} from '@reeve/testkit';
import { describeWith } from '../foreign-cases.ts';

const SERVER = '/usr/sbin/clickhouse-server';
const DEADLINE_MS = 60_000;

/** Runs a statement on one replica and returns the output. */
type Replica = (statement: string) => Promise<string>;

/** Starts a ClickHouse server whose replicated tables use this ensemble. It is stopped after the test file. */
async function startReplica(name: string, coordinators: Ensemble): Promise<Replica> {
  const directory = temporaryDirectory();
  const [http, tcp, toOthers] = await Promise.all([freePort(), freePort(), freePort()]);
  const nodes = coordinators.members.map((member) => `<node><host>127.0.0.1</host><port>${member.port}</port></node>`);
  const own = { path: 'data', tmp_path: 'tmp', user_files_path: 'files', format_schema_path: 'schemas' };
  const file = join(directory, 'config.xml');
  writeFileSync(
    file,
    `<yandex>
      <logger><level>warning</level><console>1</console></logger>
      <listen_host>127.0.0.1</listen_host><http_port>${http}</http_port><tcp_port>${tcp}</tcp_port>
      <interserver_http_host>127.0.0.1</interserver_http_host><interserver_http_port>${toOthers}</interserver_http_port>
      ${Object.entries(own)
        .map(([key, value]) => `<${key}>${join(directory, value)}/</${key}>`)
        .join('')}
      <mark_cache_size>5368709</mark_cache_size>
      <users_config>/etc/clickhouse-server/users.xml</users_config>
      <default_profile>default</default_profile><default_database>default</default_database>
      <zookeeper>${nodes.join('')}</zookeeper>
      <macros><replica>${name}</replica></macros>
    </yandex>`,
  );
  await startProcess([SERVER, `--config-file=${file}`], { cwd: directory, ready: () => accepts(http) });
  return async (statement) => {
    const answer = await fetch(`http://127.0.0.1:${http}`, { method: 'POST', body: statement });
    const text = (await answer.text()).trim();
    return answer.ok ? text : Promise.reject(text);
  };
}

describeWith('ClickHouse replicates tables through a Reeve ensemble', SERVER)(
  'ClickHouse replicates tables by three coordinators',
  () => {
    let coordinators: Ensemble;
    let ada: Replica;
    let ben: Replica;

    /** Inserts numbers at one replica, retrying until it accepts them, and waits until the other replica has them all. */
    async function replicate(numbers: readonly number[], { from, to }: Readonly<Record<'from' | 'to', Replica>>) {
      const values = numbers.map((number) => `(${number})`).join();
      const write = async () => (await from(`INSERT INTO numbers VALUES ${values}`)) === '';
      await eventually(write, { what: 'a replica takes a write', deadlineMs: DEADLINE_MS });
      const all = await from('SELECT n FROM numbers ORDER BY n');
      const arrived = async () => (await to('SELECT n FROM numbers ORDER BY n')) === all;
      await eventually(arrived, { what: 'the other replica has it', deadlineMs: DEADLINE_MS });
      return all.split('\n').map(Number);
    }

    beforeAll(async () => {
      coordinators = await startReeveEnsemble({ tickMs: 2_000 });
      [ada, ben] = await Promise.all([startReplica('ada', coordinators), startReplica('ben', coordinators)]);
      const engine = "ReplicatedMergeTree('/clickhouse/tables/numbers', '{replica}') ORDER BY n";
      for (const replica of [ada, ben]) await replica(`CREATE TABLE numbers (n UInt64) ENGINE = ${engine}`);
    }, DEADLINE_MS);

    test('in both directions', async () => {
      expect(await replicate([1, 2], { from: ada, to: ben })).toEqual([1, 2]);
      expect(await replicate([3], { from: ben, to: ada })).toEqual([1, 2, 3]);
    });

    test(
      'after the coordinator leader is killed',
      async () => {
        await (await coordinators.leader()).kill();
        expect(await replicate([4], { from: ada, to: ben })).toEqual([1, 2, 3, 4]);
        expect(await replicate([5], { from: ben, to: ada })).toEqual([1, 2, 3, 4, 5]);
      },
      DEADLINE_MS,
    );
  },
);
