import type { Attempt, Violation } from '../../history.ts';
import { OFFER } from '../../settings.ts';
import type { Task } from '../task.ts';
import { groupBy } from './groups.ts';

const TOTALS = { cpu: OFFER.resources.cpu, gpu: OFFER.devices.gpu.length };

/** Checks a task that a transaction has assigned: the tasks of its worker need no more than the worker offers. */
export function* checkResources(task: Task, unfinished: ReadonlySet<Task>): Generator<Violation> {
  if (task.spec.needs === undefined) return;
  for (const { workerId } of task.claims.values()) {
    const own = [...unfinished].filter(({ claims }) =>
      [...claims.values()].some((claim) => claim.workerId === workerId),
    );
    for (const [name, total] of Object.entries(TOTALS)) {
      const used = own.reduce((sum, { spec }) => sum + (spec.needs?.[name] ?? 0), 0);
      if (used > total)
        yield { rule: 'oversubscribed', taskId: task.id, message: `${workerId} has ${name}=${used} assigned` };
    }
  }
}

/** Each attempt has as many devices as its task needs, and no two attempts have one device at the same time. */
export function* checkDevices(tasks: ReadonlyMap<string, Task>, attempts: readonly Attempt[]): Generator<Violation> {
  for (const { taskId, gpus = [] } of attempts) {
    const needed = tasks.get(taskId)?.spec.needs?.gpu ?? 0;
    if (gpus.length !== needed) yield { rule: 'devices', taskId, message: `got ${gpus.length} of ${needed} GPUs` };
  }
  const uses = attempts.flatMap((attempt) => (attempt.gpus ?? []).map((gpu) => ({ ...attempt, gpu })));
  for (const [device, own] of groupBy(uses, ({ process, gpu }) => `GPU ${gpu} of ${process}`)) {
    for (const [i, { taskId, start }] of own.entries()) {
      const previous = own[i - 1];
      if (previous !== undefined && (previous.end?.position ?? Number.POSITIVE_INFINITY) > start.position)
        yield { rule: 'devices', taskId, message: `shared ${device} with ${previous.taskId}` };
    }
  }
}
