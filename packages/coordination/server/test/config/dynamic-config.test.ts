import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from '@jest/globals';
import type { Logger } from '@reeve/base';
import { checkedLogger, eventually, RawClient, temporaryDirectory } from '@reeve/testkit';
import type { EnsembleMember, Membership } from '@reeve/zab';
import { coordinatorConfig } from '../../src/config/config.ts';
import { parseZooCfg } from '../../src/config/zoo-cfg.ts';
import { type Coordinator, createServer } from '../../src/coordinator.ts';
import { sameMembers, writeDynamicConfig } from '../../src/peers/dynamic-config.ts';
import type { EnsembleConfig } from '../../src/peers/ensemble-config.ts';
import { membershipOf, wholeConfig } from '../peers/test-peer.ts';

const running: Coordinator[] = [];

afterEach(async () => {
  for (const coordinator of running.splice(0)) await coordinator.stop();
});

/** The warnings and errors that a member logged. */
type Complaints = { readonly message: string; readonly facts: object }[];

/** An ensemble member that can be restarted on the same data directory. */
class TestMember {
  readonly dataDirectory = temporaryDirectory();
  readonly complaints: Complaints = [];
  readonly id: number;
  coordinator: Coordinator | undefined;

  constructor(id: number) {
    this.id = id;
  }

  async start(membership: Membership, more: Partial<EnsembleConfig> = {}): Promise<void> {
    const complain = (facts: object, message: string) => void this.complaints.push({ message, facts });
    const logger: Logger = { debug() {}, info() {}, warn: complain, error: complain };
    const ensemble = { ...wholeConfig(this.id, membership), ...more };
    const config = coordinatorConfig({
      allowAnonymous: true,
      dataDirectory: this.dataDirectory,
      port: 0,
      tickMs: 200,
      ensemble,
      reconfiguration: 'unimplemented',
      accessLists: 'skipped',
    });
    this.coordinator = await createServer(config, { logger: checkedLogger(logger) });
    running.push(this.coordinator);
  }

  async stop(): Promise<void> {
    const { coordinator } = this;
    if (coordinator === undefined) return;
    running.splice(running.indexOf(coordinator), 1);
    await coordinator.stop();
  }

  get report() {
    return this.coordinator?.report();
  }

  serves(): Promise<unknown> {
    return eventually(() => this.report?.isServing, { what: `member ${this.id} serves` });
  }

  knows(version: number): Promise<unknown> {
    const isKnown = () => this.report?.configuration().ensemble?.version === version;
    return eventually(isKnown, { what: `member ${this.id} knows of the change` });
  }
}

async function party(membership: Membership, more: (id: number) => Partial<EnsembleConfig> = () => ({})) {
  const ensemble = membership.members.map(({ id }) => new TestMember(id));
  await Promise.all(ensemble.map((member) => member.start(membership, more(member.id))));
  await Promise.all(ensemble.map((member) => member.serves()));
  return ensemble;
}

/** Reconfigures the ensemble and returns the new version. */
async function reconfigured(member: TestMember, members: readonly EnsembleMember[]): Promise<number> {
  const client = await RawClient.open(member.coordinator?.port ?? 0);
  const newMembers = members.map(({ id, place }) => `server.${id}=${place}`).join(',');
  const lists = { joiningServers: '', leavingServers: '', newMembers, curConfigId: -1 };
  const { error, zxid } = await client.request('reconfig', lists);
  expect(error).toBe('ok');
  await client.destroy();
  return zxid;
}

/** Returns the members, with one of them moved to new ports. */
async function elsewhere({ members }: Membership, id: number): Promise<EnsembleMember[]> {
  const [moved] = (await membershipOf([id])).members;
  return members.map((member) => (member.id === id && moved !== undefined ? moved : member));
}

describe('a dynamicConfigFile', () => {
  test('survives a write and read round trip', () => {
    const dataDir = temporaryDirectory();
    const file = join(dataDir, 'members');
    writeFileSync(join(dataDir, 'myid'), '2');
    const members = [1, 2, 3].map((id) => {
      const role = id === 3 ? ('observer' as const) : ('participant' as const);
      return { id, role, place: `m${id}:2888:3888:${role};0.0.0.0:2181` };
    });
    writeFileSync(file, 'old');
    writeDynamicConfig(file, { version: 0x1_0000_0012, members });
    expect(readFileSync(file, 'utf8').split('\n').slice(2)).toEqual([
      'server.3=m3:2888:3888:observer;0.0.0.0:2181',
      '#version=100000012',
      '',
    ]);
    const { config } = parseZooCfg(`dataDir=${dataDir}\nstandaloneEnabled=false\ndynamicConfigFile=${file}`, 'zoo.cfg');
    expect(config.ensemble?.membership).toEqual({ version: 0x1_0000_0012, members });
  });

  test('logs an error if it cannot be written, and the member keeps serving', async () => {
    const place = join(temporaryDirectory(), 'members');
    mkdirSync(place);
    const membership = await membershipOf([1, 2, 3]);
    const ensemble = await party(membership, (id) => ({ dynamicConfigFile: id === 1 ? place : undefined }));
    const [first] = ensemble as [TestMember];
    const changed = await elsewhere(membership, 3);
    await first.knows(await reconfigured(first, changed));
    const complaint = first.complaints.find(({ message }) => message.includes('cannot update the dynamicConfigFile'));
    expect(complaint?.facts).toMatchObject({ file: place, reason: expect.stringContaining('EISDIR') });
    expect(first.report?.isServing).toBe(true);
  }, 60_000);
});

describe('a member whose configuration is older than the committed membership', () => {
  test('warns, and uses the committed membership and addresses', async () => {
    const membership = await membershipOf([1, 2, 3]);
    const ensemble = await party(membership);
    const [first, , third] = ensemble as [TestMember, TestMember, TestMember];
    const version = await reconfigured(first, await elsewhere(membership, 3));
    for (const member of ensemble) await member.knows(version);
    await third.stop();
    await third.start(membership);
    await third.serves();
    expect(third.complaints).toContainEqual({
      message: expect.stringMatching(/configured members differ from the current ensemble.* set dynamicConfigFile/),
      facts: expect.objectContaining({ version: version.toString(16) }),
    });
    // The member can only take part in an election if it listens on its committed address.
    for (const member of [first, third]) await member.stop();
    await first.start(membership);
    await third.start(membership);
    await first.serves();
  }, 60_000);

  test('treats the same members in any order as up to date', async () => {
    const [version, members] = [7, (await membershipOf([1, 2])).members];
    expect(sameMembers({ version: 0, members }, { version, members: members.toReversed() })).toBe(true);
    const [one] = members;
    expect(sameMembers({ version, members }, { version, members: one === undefined ? [] : [one] })).toBe(false);
  });
});
