import { beforeAll, describe, expect, test } from '@jest/globals';
import { AccessStore } from '@reeve/access';
import { runWorker } from '@reeve/library';
import { durableHandler, handler, type Reeve } from '@reeve/sdk';
import { getSession, withSender } from '@reeve/sdk/following';
import { AuditLogStore } from '@reeve/task-store/audit';
import { atTestEnd, eventually, startProcess } from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { CALLS } from './calls.ts';
import { CommandRunners } from './command-runners.ts';
import type { CommandEnd } from './command-server.ts';
import { COMMANDS, type CommandRow } from './commands.ts';
import { authInfo, authOf, EVERYBODY, STRANGER, type Stage, startStage } from './stage.ts';

const TEST_MS = 120_000;
const ALL_COMMANDS_MS = 300_000;

/** Defines the tests of each role's permissions, on the coordinator that `start` starts. */
export function describeRoles(server: 'reeve' | 'zookeeper', start: () => Promise<{ readonly address: string }>): void {
  const rows = COMMANDS.filter(([, , , how]) => server === 'reeve' || how?.needsReeve !== true);
  let stage: Stage;
  let runners: CommandRunners;
  const submitter = () => stage.sessions.get('submitter') as Reeve;

  beforeAll(async () => {
    stage = await startStage((await start()).address);
    runners = new CommandRunners(stage);
    await runners.prepare();
    // Only an operator can create the key of task tokens, which a console does when it starts.
    await (stage.sessions.get('operator') as Reeve).task(stage.done).createToken();
  }, TEST_MS);

  describe('a command', () => {
    let ends: readonly ReadonlyMap<string, CommandEnd>[];

    beforeAll(async () => {
      ends = await runners.runAll(rows);
    }, ALL_COMMANDS_MS);

    test.each(rows.map((row, at) => ({ line: [row[0], row[2]].join(' ').trim(), who: expandRoles(row[1]), row, at })))(
      '"$line" is allowed for $who, and names the required role to all others',
      ({ row, at }) => {
        const found = EVERYBODY.map((role) => [role, classify(ends[at]?.get(role), role, row)]);
        const wanted = EVERYBODY.map((role) => [role, isAmong(role, row[1]) ? 'allowed' : 'refused']);
        expect(Object.fromEntries(found)).toEqual(Object.fromEntries(wanted));
      },
    );
  });

  test(
    'a task runs with a submitter, master and worker that each have only their own role',
    async () => {
      const task = await submitter().submitCommand(['true']);
      expect(await task.finished()).toMatchObject({ outcome: 'succeeded' });
    },
    TEST_MS,
  );

  test(
    'a durable task suspends and consumes a signal with a submitter, master and worker that each have only their own role',
    async () => {
      const task = await submitter().submit('approval');
      await eventually(async () => (await task.describe()).reason?.code === 'awaiting_signal', {
        what: 'the task suspends',
        deadlineMs: TEST_MS,
      });
      await task.sendSignal('approve', 'ada');
      expect(await task.result()).toBe('ada');
    },
    TEST_MS,
  );

  // After the undo, the master adds the child to its parent's record, and the worker asks for its retry.
  test(
    'the retry of a family needs the operator role only of its caller',
    async () => {
      const ran: string[] = [];
      const book = durableHandler({
        async run(_, { step, submit }) {
          await step('reserve', () => ran.push('reserve'), { undo: () => ran.push('release') });
          await (await submit('print', null, { childKey: 'ticket', queue: 'trips' })).result();
        },
      });
      const print = () => {
        ran.push('print');
        if (!ran.includes('release')) throw new Error('out of paper');
      };
      const auth = ['worker', 'submitter'].flatMap(authInfo);
      const options = { connect: stage.address, auth, queues: ['trips'], signals: [], onError: () => {} };
      const worker = await runWorker({ ...options, handlers: { book, print } });
      atTestEnd(() => worker.drain());
      const { taskId } = await submitter().submit('book', null, { queue: 'trips' });
      const task = (stage.sessions.get('operator') as Reeve).task(taskId);
      await task.finished();
      await task.retry();
      await task.result();
      expect(ran).toEqual(['reserve', 'print', 'release', 'reserve', 'print']);
    },
    TEST_MS,
  );

  test(
    'the signal of a submitter is audited, and the submitter cannot change the log or add a verified entry',
    async () => {
      const task = await submitter().submit('approval');
      await task.sendSignal('comment', null, withSender({}, { source: 'http', by: 'ada' }));
      await task.cancel();
      const { connection, layout } = getSession(stage.sessions.get('operator') as Reeve);
      await connection.run(async (client) => {
        const audit = new AuditLogStore(client, layout);
        const isMoved = async () => (await audit.listInboxes()).length === 0;
        await eventually(isMoved, { what: 'the primary empties the inboxes', deadlineMs: TEST_MS });
        const entries = (await audit.read()).entries.filter(({ object }) => object === `task:${task.taskId}`);
        expect(entries).toMatchObject([
          { action: 'task.signal', by: 'ada', unverified: true },
          { action: 'task.cancel', unverified: true },
        ]);
      });
      await getSession(submitter()).connection.run(async (client) => {
        const { pages, inbox } = layout.auditLog;
        for (const path of [layout.signalAudit, pages])
          await expect(client.setData(path, null)).rejects.toMatchObject({ code: 'no_auth' });
        await expect(client.create(`${inbox('important')}/b-`, null)).rejects.toMatchObject({ code: 'no_auth' });
      });
    },
    TEST_MS,
  );

  test('a worker subscribes with only its own role', async () => {
    const handlers = { heard: handler({ on: 'told', run: (payload) => payload }) };
    const worker = await runWorker({ connect: stage.address, auth: authInfo('worker'), handlers, signals: [] });
    atTestEnd(() => worker.drain());
    const { tasks } = await submitter().emit('told', 7);
    expect(
      await submitter()
        .task(tasks[0]?.taskId ?? '')
        .result(),
    ).toBe(7);
  });

  test('runWorker() without any role names the worker role', async () => {
    const options = { connect: stage.address, handlers: { nothing() {} }, signals: [] };
    await expect(runWorker(options)).rejects.toMatchObject({ message: 'This requires the worker role.' });
  });

  test(
    'a task that submits children reports that its worker lacks the role',
    async () => {
      const { error } = await (await submitter().submit('sum', { depth: 1 })).finished();
      expect(error?.message).toMatch(/\bworker\b.*\bmaster\b.*\bsubmitter\b/);
    },
    TEST_MS,
  );

  test(
    'a submitter can replace a waiting task, which then never runs',
    async () => {
      // biome-ignore lint/suspicious/noThenProperty: the option has this name, and is never a function.
      const unique = { key: 'report', then: 'replace' } as const;
      const command = (delayMs: number) => submitter().submitCommand(['true'], { unique, delayMs });
      const first = await command(60_000);
      const second = await command(0);
      const message = `replaced by task ${second.taskId}, which has the same unique key`;
      expect(await first.finished()).toMatchObject({
        outcome: 'cancelled',
        attempts: 0,
        error: { code: 'replaced', message },
      });
      expect(await second.finished()).toMatchObject({ outcome: 'succeeded' });
    },
    TEST_MS,
  );

  test.each(
    Object.entries(CALLS).map(([name, [allowed, call]]) => ({ name, who: expandRoles(allowed), allowed, call })),
  )(
    '$name is allowed for $who, and names the required role to all others',
    async ({ allowed, call }) => {
      const found: [string, string][] = [];
      for (const role of EVERYBODY) {
        const { taskId: waiting } = await submitter().submit('nothing', null, { queue: 'nobody' });
        const session = stage.sessions.get(role) as Reeve;
        const operator = stage.sessions.get('operator') as Reeve;
        const verdict = await call({ session, role, operator, done: stage.done, waiting }).then(
          () => 'allowed',
          (error: Error & { facts?: { reason?: string; advice?: string } }) => {
            const { reason, advice } = error.facts ?? {};
            return reason === 'no_auth'
              ? refusal(`${error.message}\n${advice}`, { role, allowed })
              : String(error.stack);
          },
        );
        found.push([role, verdict]);
      }
      const wanted = EVERYBODY.map((role) => [role, isAmong(role, allowed) ? 'allowed' : 'refused']);
      expect(Object.fromEntries(found)).toEqual(Object.fromEntries(wanted));
    },
    TEST_MS,
  );

  test(
    'service instances, config followers and all other znodes are protected from clients without a role',
    async () => {
      const { address, client } = stage;
      const words = ['service', 'register', 'web', '--address', '10.0.0.7:80', '--connect', address];
      await startProcess(reeve(...words, '--auth', authOf('worker')), { ready: /registered/ });
      const watching = ['config', 'watch', '--id', 'a-worker', '--connect', address, '--auth', authOf('worker')];
      await startProcess(reeve(...watching), { ready: /Watching/ });
      const followers = () => client.getChildren('/reeve/config/followers');
      await eventually(async () => (await followers()).some((name) => name.startsWith('a-worker~')), {
        what: 'the worker subscribes to the configuration',
      });
      expect(await new AccessStore(client, '/reeve').openness(100_000)).toMatchObject({ open: 0 });
    },
    TEST_MS,
  );
}

/** Expands role initials to names. */
function expandRoles(allowed: string): string {
  return EVERYBODY.filter((role) => isAmong(role, allowed)).join(', ');
}

function isAmong(role: string, allowed: string): boolean {
  return allowed.includes(role === STRANGER ? '-' : role.charAt(0));
}

/** Classifies a result as `allowed` or `refused`. For anything else, returns the command's output. */
function classify(
  end: CommandEnd | undefined,
  role: string,
  [, allowed, , { until, exitCode = 0, refusal: other } = {}]: CommandRow,
): string {
  if (end === undefined) return 'was not given';
  const isLetIn = until === undefined ? end.exitCode === exitCode : until.test(end.said);
  if (isLetIn) return 'allowed';
  if (end.exitCode === 5 && other?.test(end.said) === true) return 'refused';
  return end.exitCode === 5 ? refusal(end.said, { role, allowed }) : `exit code ${end.exitCode}: ${end.said}`;
}

/** Returns `refused` if the message names only sufficient roles and the command that grants one. */
function refusal(text: string, { role, allowed }: { readonly role: string; readonly allowed: string }): string {
  const [, named = ''] =
    /^(?:reeve: )?This requires the (\w+(?: or \w+)*) role(?:, both before and after the change\. Nothing was changed)?\.$/m.exec(
      text,
    ) ?? [];
  const [, granted] = /reeve (?:-n \S+ )?access grant (\w+) IDENTITY/.exec(text) ?? [];
  const roles = named.split(' or ');
  // A caller that cannot even read, here or in another namespace, may be told to get the viewer role first.
  const isStranger = role === STRANGER || text.includes('reeve -n ');
  const isRight = roles.every((one) => isAmong(one, allowed) || (isStranger && one === 'viewer'));
  return isRight && granted === roles.at(-1) && !isAmong(role, allowed) ? 'refused' : text;
}
