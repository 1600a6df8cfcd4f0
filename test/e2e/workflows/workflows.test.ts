import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { connect, type Reeve, type TaskHandle, type Workflow } from '@reeve/sdk';
import { eventually, startReeveCoordinator, temporaryDirectory } from '@reeve/testkit';
import { Member } from '../fleet.ts';

const TEST_MS = 90_000;

let address: string;
let reeve: Reeve;
const members: Member[] = [];

beforeAll(async () => {
  address = (await startReeveCoordinator({ tickMs: 500 })).address;
  reeve = await connect({ connect: address });
}, TEST_MS);

// The next test reuses the process names.
afterEach(() => Promise.all(members.splice(0).map((member) => member.stop())), TEST_MS);

afterAll(() => reeve.close());

/** Starts a master or worker for the duration of the test. */
async function start(role: 'master' | 'worker', name: string, ...words: readonly string[]): Promise<Member> {
  const member = new Member(role, name, ['--connect', address, ...words]);
  member.start();
  members.push(member);
  await member.ready();
  return member;
}

/** Starts two masters, and two workers with one command slot each. */
async function startAll(): Promise<{ masters: readonly Member[]; workers: readonly Member[] }> {
  const masters = [await start('master', 'm1'), await start('master', 'm2')];
  const workers = [
    await start('worker', 'w1', '--commands', '--slots', '1'),
    await start('worker', 'w2', '--commands', '--slots', '1'),
  ];
  return { masters, workers };
}

const sh = (line: string) => ({ task: { argv: [], shell: line } });

/** Returns the worker that runs a workflow. */
async function holderOf(run: TaskHandle, workers: readonly Member[]): Promise<Member> {
  const name = await eventually(async () => (await run.describe()).assignment?.workerId, { what: 'a worker has it' });
  return workers.find((worker) => name.startsWith(`${worker.name}-`)) as Member;
}

async function stepsOf(run: TaskHandle): Promise<Readonly<Record<string, string>>> {
  const { steps } = await reeve.workflows.get(run.taskId);
  return Object.fromEntries(steps.map(({ name, state, why }) => [name, why ?? state]));
}

describe('a workflow', () => {
  test(
    'survives the loss of its worker and the primary, with one task per item and no slot of its own',
    async () => {
      const { masters, workers } = await startAll();
      const workflow: Workflow = {
        steps: {
          list: sh('seq 40'),
          work: { ...sh('sleep 0.05; echo "$N"'), each: { $from: 'list.stdout' }, envFrom: { N: 'item' } },
          last: { ...sh('echo "$FIRST"'), after: 'work', envFrom: { FIRST: 'work.0.stdout' } },
        },
        result: { last: { $from: 'last.stdout' }, all: { $from: 'work' } },
      };
      const run = await reeve.workflows.submit('killed', workflow);
      const done = (share: number) => async () => {
        const { steps } = await reeve.workflows.get(run.taskId);
        return (steps.find(({ name }) => name === 'work')?.tasks.succeeded ?? 0) >= share;
      };
      await eventually(done(5), { what: 'some are done', deadlineMs: 30_000 });
      await (await holderOf(run, workers)).kill();
      await eventually(done(15), { what: 'the others continue', deadlineMs: 30_000 });
      const { primary } = await reeve
        .masters()
        .then((all) => ({ primary: all.find(({ role }) => role === 'primary') }));
      await masters.find(({ name }) => primary?.masterId.startsWith(name))?.kill();
      const { last, all } = (await run.result({ timeoutMs: 60_000 })) as {
        last: string;
        all: readonly { stdout: string }[];
      };
      expect(last).toBe('1\n');
      expect(all.map(({ stdout }) => Number(stdout))).toEqual(Array.from({ length: 40 }, (_, i) => i + 1));
      expect((await reeve.list({ parent: run.taskId, limit: 1_000 })).tasks).toHaveLength(42);
    },
    TEST_MS,
  );

  test(
    'can be retried from its failure, keeping succeeded steps, or from any step',
    async () => {
      await startAll();
      const mark = `${temporaryDirectory()}/mark`;
      const workflow: Workflow = {
        steps: {
          first: sh('date +%N'),
          second: { ...sh(`test -e ${mark}; echo $?; test -e ${mark}`), after: 'first' },
          third: { ...sh('date +%N'), after: 'second' },
          undo: { ...sh(`touch ${mark}`), after: 'second', run: 'failed' },
        },
        result: [{ $from: 'first.stdout' }, { $from: 'third.stdout' }],
      };
      const run = await reeve.workflows.submit('again', workflow);
      const { error } = await run.finished({ timeoutMs: 30_000 });
      expect(error).toMatchObject({ code: 'step_failed', message: expect.stringMatching(/^step second, task /) });
      expect(await stepsOf(run)).toEqual({
        first: 'succeeded',
        second: 'failed',
        third: 'upstream_failed',
        undo: 'succeeded',
      });
      const first = (await reeve.list({ parent: run.taskId, tags: { step: 'first' } })).tasks[0]?.taskId;

      await reeve.workflows.retry(run.taskId, { keep: true });
      const [before, behind] = (await run.result({ timeoutMs: 30_000 })) as readonly string[];
      expect(
        (await reeve.list({ parent: run.taskId, tags: { step: 'first' } })).tasks.map(({ taskId }) => taskId),
      ).toEqual([first]);

      await reeve.workflows.retry(run.taskId, { from: 'third' });
      const again = (await run.result({ timeoutMs: 30_000 })) as readonly string[];
      expect([again[0] === before, again[1] === behind]).toEqual([true, false]);
      await expect(reeve.workflows.retry(run.taskId, { from: 'forth' })).rejects.toMatchObject({
        code: 'invalid_argument',
        message: expect.stringMatching(/"forth".*"first", "second", "third", "undo"/),
      });
    },
    TEST_MS,
  );

  test(
    'that is cancelled stops its running steps and runs its cleanup, even if its worker drains',
    async () => {
      const { workers } = await startAll();
      const steps = {
        long: sh('exec sleep 600'),
        next: { ...sh('true'), after: 'long' },
        clean: { ...sh('sleep 0.2; echo clean'), after: 'long', run: 'finished' },
      } as const;
      // With a key, the workflow stays on its worker instead of being suspended.
      const run = await reeve.workflows.submit('ended', { steps }, undefined, { keys: ['flow:ended'] });
      await eventually(async () => (await stepsOf(run)).long === 'running', {
        what: 'the long step starts',
        deadlineMs: 30_000,
      });
      const holder = await holderOf(run, workers);
      await holder.stop();
      await eventually(async () => (await holderOf(run, workers)) !== holder, {
        what: 'another holder acquires it',
        deadlineMs: 30_000,
      });
      await eventually(async () => (await stepsOf(run)).long === 'running', {
        what: 'the long step restarts',
        deadlineMs: 30_000,
      });
      await run.cancel({ reason: 'enough' });
      expect(await run.finished({ timeoutMs: 30_000 })).toMatchObject({ outcome: 'cancelled' });
      expect(await stepsOf(run)).toEqual({ long: 'failed', next: 'upstream_failed', clean: 'succeeded' });
    },
    TEST_MS,
  );
});
