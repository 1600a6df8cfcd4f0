import { expect, test } from '@jest/globals';
import { connect, type Reeve, type TaskId } from '@reeve/sdk';
import { atTestEnd, eventually, startReeveCoordinator } from '@reeve/testkit';
import { Member } from '../fleet.ts';

/** So many want the same at any time. */
const SUBMITTERS = 200;
const CONNECTIONS = 20;
const DEADLINE_MS = 60_000;
const argv = ['sleep', '0.2'];

/** The unfinished tasks, exactly: every change is told in its order. */
class Unfinished {
  readonly #tasks = new Set<TaskId>();
  /** Which worker has one. */
  workerId: string | undefined;
  /** The most that there were at any moment. */
  most = 0;
  accepted = 0;
  finished = 0;

  async follow(reeve: Reeve, signal: AbortSignal): Promise<void> {
    for await (const change of reeve.watch({ signal })) {
      if (change.kind === 'waiting') this.#tasks.add(change.taskId);
      if (change.kind === 'waiting' && change.reason === 'submitted') this.accepted += 1;
      if (change.kind === 'assigned') this.workerId = change.workerId;
      if (change.kind === 'finished') {
        this.#tasks.delete(change.taskId);
        this.workerId = undefined;
        this.finished += 1;
      }
      this.most = Math.max(this.most, this.#tasks.size);
    }
  }
}

test('of a key that hundreds want, one task at a time is unfinished and each gets a result, while worker and primary are killed', async () => {
  const { address } = await startReeveCoordinator({ tickMs: 100 });
  const place = ['--connect', address, '--session-timeout', '2s'];
  const masters = ['m0', 'm1'].map((name) => new Member('master', name, place));
  const workers = ['w0', 'w1'].map((name) => new Member('worker', name, [...place, '--commands']));
  for (const member of [...masters, ...workers]) {
    member.start();
    atTestEnd(() => member.stop());
    await member.ready();
  }
  const [watcher, ...reeves] = await Promise.all(
    Array.from({ length: CONNECTIONS + 1 }, () => connect({ connect: address, timeoutMs: DEADLINE_MS })),
  );
  for (const reeve of [watcher, ...reeves]) atTestEnd(async () => reeve?.close());
  const watching = new AbortController();
  const tasks = new Unfinished();
  const following = tasks.follow(watcher as Reeve, watching.signal);

  let phase: 'killing' | 'over' = 'killing';
  const submitters = Array.from({ length: SUBMITTERS }, async (_, i) => {
    do {
      const task = await (reeves[i % CONNECTIONS] as Reeve).submitCommand(argv, { unique: 'the same' });
      await task.result({ timeoutMs: DEADLINE_MS });
    } while (phase === 'killing');
  });
  const submitting = Promise.all(submitters);
  submitting.catch(() => {});

  const goesOn = async () => {
    const { finished } = tasks;
    await eventually(() => tasks.finished > finished + 2, { what: 'more are finished', deadlineMs: DEADLINE_MS });
  };
  await goesOn();
  const busy = () => workers.find(({ name }) => tasks.workerId?.startsWith(`${name}-`));
  const worker = await eventually(busy, { what: 'a worker has a task', deadlineMs: DEADLINE_MS });
  await worker.kill();
  await goesOn();
  worker.start();
  await masters[0]?.kill();
  await goesOn();
  phase = 'over';
  await submitting;
  // Whoever submitted may know of an end before whoever watches.
  await eventually(() => tasks.accepted === tasks.finished, {
    what: 'all that was accepted is finished',
    deadlineMs: DEADLINE_MS,
  });
  watching.abort();
  await following;
  expect(tasks.most).toBe(1);
}, 180_000);
