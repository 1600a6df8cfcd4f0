import { mkdirSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { CodedError, type Logger, silent } from '@reeve/base';
import { nodeDisk } from '@reeve/storage';
import { atTestEnd, checkedLogger, eventually, RawClient, temporaryDirectory } from '@reeve/testkit';
import type { Membership } from '@reeve/zab';
import { coordinatorConfig } from '../../src/config/config.ts';
import { type Coordinator, type CoordinatorOptions, createServer } from '../../src/coordinator.ts';
import { HeldDisk } from '../held-disk.ts';
import { membershipOf, wholeConfig } from '../peers/test-peer.ts';

const eventOf = (facts: object) => (facts as { readonly event: string }).event;

interface TestMember {
  readonly id: number;
  readonly dataDirectory: string;
}

/** A disk that can be made to fail on creating files and reading directories. */
class DyingDisk extends HeldDisk {
  override readonly list = async (directory: string) => {
    if (this.failingToMake === undefined) return nodeDisk.list(directory);
    throw new CodedError({ code: 'EIO' }, 'EIO: as told');
  };
}

/** Starts a member that takes a snapshot every few writes. */
async function start(
  { id, dataDirectory }: TestMember,
  membership: Membership,
  options: CoordinatorOptions = {},
): Promise<Coordinator> {
  const ensemble = wholeConfig(id, membership);
  const config = coordinatorConfig({
    allowAnonymous: true,
    dataDirectory,
    port: 0,
    tickMs: 200,
    snapshotEntries: 5,
    ensemble,
  });
  const coordinator = await createServer(config, { ...options, logger: checkedLogger(options.logger ?? silent) });
  atTestEnd(() => coordinator.stop());
  return coordinator;
}

const serves = (coordinator: Coordinator) =>
  eventually(() => coordinator.report().isServing, { what: 'the coordinator serves', deadlineMs: 20_000 });

/** Starts two members and purges their logs, so that the third will need a snapshot. */
async function prepareLaggingMember(): Promise<{
  readonly membership: Membership;
  readonly ensemble: readonly TestMember[];
}> {
  const membership = await membershipOf([1, 2, 3]);
  const ensemble = [1, 2, 3].map((id) => ({ id, dataDirectory: temporaryDirectory() }));
  const founders = await Promise.all(ensemble.slice(0, 2).map((member) => start(member, membership)));
  for (const founder of founders) await serves(founder);
  const client = await RawClient.open(founders[0]?.port ?? 0);
  for (let at = 0; at < 12; at += 1) expect((await client.create(`/${at}`)).error).toBe('ok');
  await client.destroy();
  for (const founder of founders) await founder.stop();
  return { membership, ensemble };
}

describe("a member that cannot install its leader's snapshot", () => {
  test('reports the failure if it cannot restart either, and can still be stopped', async () => {
    const { membership, ensemble } = await prepareLaggingMember();
    const disk = new DyingDisk();
    const failures: unknown[] = [];
    const late = await start(ensemble[2] as TestMember, membership, {
      disk,
      onFailed: (error) => void failures.push(error),
    });
    disk.failingToMake = 'EROFS';
    for (const member of ensemble.slice(0, 2)) await start(member, membership);
    await eventually(() => failures.length === 1, { what: 'the reload reports a failure', deadlineMs: 30_000 });
    expect(failures).toEqual([expect.objectContaining({ message: expect.stringContaining('EIO') })]);
    expect(late.report().isServing).toBe(false);
    await late.stop();
  }, 60_000);

  test('retries with backoff, and follows once its disk works again', async () => {
    const { membership, ensemble } = await prepareLaggingMember();
    for (const founder of await Promise.all(ensemble.slice(0, 2).map((member) => start(member, membership)))) {
      await serves(founder);
    }
    const disk = new HeldDisk();
    disk.failing = 'EIO';
    disk.failingFiles = /install\.tmp/;
    const tries: string[] = [];
    const logger: Logger = { ...silent, error: (facts) => void tries.push(eventOf(facts)) };
    const late = await start(ensemble[2] as TestMember, membership, { disk, logger });
    await eventually(() => tries.length > 1, { what: 'the reload is retried', deadlineMs: 30_000 });
    expect(new Set(tries)).toEqual(new Set(['synchronisation_failed']));
    disk.failing = undefined;
    await serves(late);
    // Without backoff it would have tried hundreds of times.
    expect(tries.length).toBeLessThan(20);
  }, 60_000);
});

test("a member that stops while it installs its leader's snapshot reports no disk failure", async () => {
  const { membership, ensemble } = await prepareLaggingMember();
  for (const member of ensemble.slice(0, 2)) await start(member, membership);
  const disk = new HeldDisk();
  disk.heldFiles = /install\.tmp/;
  disk.hold();
  const errors: string[] = [];
  const logger: Logger = { ...silent, error: (facts) => void errors.push(eventOf(facts)) };
  const late = await start(ensemble[2] as TestMember, membership, { disk, logger });
  await eventually(() => disk.heldWrites > 0, { what: 'the installation begins', deadlineMs: 30_000 });
  const stopped = late.stop();
  disk.release();
  await stopped;
  expect(errors).toEqual([]);
});

test('a member that cannot persist its epoch does not follow until a retry succeeds', async () => {
  const membership = await membershipOf([1, 2, 3]);
  const [one, ...others] = [1, 2, 3].map((id) => ({ id, dataDirectory: temporaryDirectory() })) as [
    TestMember,
    ...TestMember[],
  ];
  const obstacle = join(one.dataDirectory, 'epochs.tmp');
  mkdirSync(obstacle);
  for (const other of await Promise.all(others.map((member) => start(member, membership)))) await serves(other);
  const complaints: string[] = [];
  const logger: Logger = { ...silent, error: (facts) => void complaints.push(eventOf(facts)) };
  const hindered = await start(one, membership, { logger });
  await eventually(() => complaints.length > 1, { what: 'the reload fails repeatedly' });
  expect(complaints[0]).toBe('promise_unwritten');
  expect(hindered.report().isServing).toBe(false);
  rmdirSync(obstacle);
  await serves(hindered);
}, 60_000);
