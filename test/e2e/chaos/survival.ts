import { fileURLToPath } from 'node:url';
import { expect } from '@jest/globals';
import { connect as openSession } from '@reeve/client';
import { connect, type Reeve, type TaskHandle, type TaskRequest, type TaskStatus } from '@reeve/sdk';
import { Layout } from '@reeve/tasks';
import { eventually, seededRandom, TEST_SEED, temporaryDirectory } from '@reeve/testkit';
import { faultsOf } from '../faults-of.ts';
import { Member } from '../fleet.ts';
import { ledgerCommand, readLedgers, witnessedOf } from '../ledger.ts';
import { type Backend, childProcessFaults, injectClusterFaults, killedRunners } from './chaos.ts';

const CHAOS_MS = Number(process.env.CHAOS_SECONDS ?? 20) * 1_000;
const BATCH = 50;
/** About 50 per second during submission. */
const TASKS = Math.ceil(CHAOS_MS / 1_500) * BATCH;
/** Four server ticks. */
export const SESSION_TIMEOUT_MS = 2_000;
const DEADLINE_MS = 120_000;
/** The deadline for a whole run. */
export const RUN_DEADLINE_MS = CHAOS_MS + DEADLINE_MS + 60_000;
const handlers = fileURLToPath(new URL('../fixtures/ledger-handlers.mjs', import.meta.url));

interface Submitted {
  readonly request: TaskRequest;
  readonly handle: TaskHandle;
}

/** Runs a cluster under faults, and compares the tasks' own logs with Reeve's records. */
export async function checkGuarantees(backend: Backend): Promise<void> {
  const random = seededRandom(TEST_SEED);
  const directory = temporaryDirectory();
  const members = fleetOf(backend);
  for (const member of members) member.start();
  await Promise.all(members.map((member) => member.ready()));
  const reeve = await connect({ connect: backend.address, timeoutMs: DEADLINE_MS });
  const submitting = submitDuring(reeve, { directory, random: seededRandom(TEST_SEED + 1) });
  const deeds = await injectClusterFaults({
    backend: { ...backend, deeds: [...backend.deeds, ...childProcessFaults] },
    members,
    random,
    durationMs: CHAOS_MS,
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
  });
  const submitted = await submitting;
  const statuses = await Promise.all(submitted.map(({ handle }) => handle.finished({ timeoutMs: DEADLINE_MS })));
  await expectStatusWrittenOnce(backend, submitted);
  expectWitnesses(submitted, statuses, directory);
  // A killed runner counts as a failed attempt only for a task that ran alone in it.
  expect(chargedForExits(statuses)).toBeLessThanOrEqual(killedRunners(deeds));
  await reeve.close();
  await Promise.all(members.map((member) => member.stop()));
  await backend.stop();
  const kills = deeds.filter((deed) => deed.includes(' killed ')).length;
  const charged = `${chargedForExits(statuses)} attempts charged for ${killedRunners(deeds)} killed processes of handlers`;
  console.info(
    [`seed ${TEST_SEED}, ${deeds.length} deeds, ${kills} kills`, tally(statuses), charged, ...deeds].join('\n  '),
  );
}

function fleetOf({ address }: Backend): readonly Member[] {
  const common = ['--connect', address, '--session-timeout', `${SESSION_TIMEOUT_MS}ms`];
  const worker = [...common, '--handlers', handlers, '--commands'];
  return [
    ...[1, 2, 3].map((n) => new Member('master', `master-${n}`, common)),
    ...[1, 2].map((n) => new Member('worker', `worker-${n}`, [...worker, '--slots', '4'])),
    ...[3, 4].map((n) => new Member('worker', `worker-${n}`, [...worker, '--concurrency', '20'])),
  ];
}

/** Submits all tasks in small batches during the first two thirds of the run. */
async function submitDuring(
  reeve: Reeve,
  { directory, random }: { directory: string; random: () => number },
): Promise<readonly Submitted[]> {
  const submitted: Submitted[] = [];
  const started = Date.now();
  while (submitted.length < TASKS) {
    const requests = Array.from({ length: BATCH }, (_, i) => buildRequest(submitted.length + i, { directory, random }));
    const handles = await reeve.submitAll(requests);
    submitted.push(...handles.map((handle, i) => ({ handle, request: requests[i] as TaskRequest })));
    const due = started + (submitted.length / TASKS) * CHAOS_MS * 0.66;
    await eventually(() => Date.now() >= due, { deadlineMs: CHAOS_MS, what: 'the next batch is due' });
  }
  return submitted;
}

/** Every fourth task is at-most-once and every tenth is a command. Most are short. */
function buildRequest(n: number, { directory, random }: { directory: string; random: () => number }): TaskRequest {
  const ms = Math.round(random() < 0.9 ? random() * 150 : random() * 2_000);
  const often = n % 4 === 0 ? { repeat: 'once' as const } : { retries: 10, backoffMs: 50 };
  if (n % 10 !== 5) return { handler: 'work', payload: { directory, ms }, ...often };
  return { ...ledgerCommand({ directory, ms }), ...often };
}

/** A final status is written exactly once: its version is 0 and it was never modified. */
async function expectStatusWrittenOnce({ address }: Backend, submitted: readonly Submitted[]): Promise<void> {
  const session = await openSession({ servers: address });
  const layout = new Layout();
  const stats = await Promise.all(submitted.map(({ handle }) => session.exists(layout.status(handle.taskId))));
  expect(stats.filter((stat) => stat?.version !== 0 || stat.mzxid !== stat.czxid)).toEqual([]);
  await session.close();
}

function expectWitnesses(submitted: readonly Submitted[], statuses: readonly TaskStatus[], directory: string): void {
  const ledgers = readLedgers(directory);
  const faults = submitted.flatMap(({ handle: { taskId }, request }, i) =>
    faultsOf({
      taskId,
      request,
      status: statuses[i] as TaskStatus,
      witnessed: witnessedOf(ledgers, taskId),
      runners: 'killed',
    }),
  );
  expect(faults).toEqual([]);
}

/** Counts the attempts that failed because their runner process exited. */
function chargedForExits(statuses: readonly TaskStatus[]): number {
  const ends = statuses.flatMap(({ error, history = [] }) => [error, ...history]);
  return ends.filter((end) => end?.code === 'handler_exited').length;
}

function tally(statuses: readonly TaskStatus[]): string {
  const count = (outcome: string) => statuses.filter((status) => status.outcome === outcome).length;
  return `${count('succeeded')} succeeded, ${count('lost')} lost (once), ${statuses.length} in all`;
}
