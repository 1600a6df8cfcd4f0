import { connect, type Reeve } from '@reeve/sdk';
import { Fleet } from '../fleet.ts';
import { median } from '../median.ts';
import type { Measured } from '../processes.ts';

/**
 * Measures the time from `kill -9` of the primary to the next finished task, and from `kill -9` of a worker to its task
 * restarting elsewhere.
 */
export async function benchCrash(rounds: number, say: (line: string) => void): Promise<void> {
  const fleet = await Fleet.start({ masters: 1, slots: 4 });
  const reeve = await connect({ connect: fleet.connect });
  let worker = await fleet.addWorker();
  const afterPrimary: number[] = [];
  const afterWorker: number[] = [];
  try {
    let [, primary] = fleet.processes as [Measured, Measured];
    for (let round = 0; round < rounds; round += 1) {
      const backup = await fleet.addMaster('backup');
      afterPrimary.push(
        await timed(
          () => primary.kill(),
          async () => (await reeve.submit('noop')).result(),
        ),
      );
      primary = backup;
      const task = await reeve.submit('nap', { ms: 60_000 });
      await untilOn(reeve, task.taskId, undefined);
      const left = (await task.describe()).assignment?.workerId;
      const next = await fleet.addWorker();
      afterWorker.push(
        await timed(
          () => worker.kill(),
          () => untilOn(reeve, task.taskId, left),
        ),
      );
      await task.cancel();
      worker = next;
    }
    say(`kill -9 of the primary until another task is done: ${text(afterPrimary)}`);
    say(`kill -9 of a worker until its task is with another: ${text(afterWorker)}`);
  } finally {
    await reeve.close();
    await fleet.stop();
  }
}

/** Resolves when the task is assigned to a worker other than `before`. */
async function untilOn(reeve: Reeve, taskId: Parameters<Reeve['task']>[0], before: string | undefined): Promise<void> {
  for (;;) {
    const workerId = (await reeve.task(taskId).describe()).assignment?.workerId;
    if (workerId !== undefined && workerId !== before) return;
  }
}

async function timed(kill: () => Promise<void>, until: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await kill();
  await until();
  return performance.now() - startedMs;
}

function text(tookMs: readonly number[]): string {
  const all = tookMs.map((ms) => Math.round(ms));
  return `median ${Math.round(median(tookMs))} ms of ${all.join(', ')}`;
}
