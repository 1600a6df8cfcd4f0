import type { Node } from '../cluster.ts';
import type { History, Violation } from '../history.ts';
import { linkFaults } from '../runtime/socket.ts';
import type { Ledger } from './ledger.ts';
import { readPayload } from './task.ts';

/** A link that is slow but never broken costs no process its connection. */
export function* checkConnections(nodes: Iterable<Node>): Generator<Violation> {
  for (const { name, process } of nodes) {
    const { connections = 0 } = linkFaults(process);
    if (connections > 1) yield { rule: 'link-starved', message: `${name} reconnected ${connections - 1} times` };
  }
}

/** The payloads and backlogs of other queues do not hold up a task. */
export function* checkProbes(tasks: Ledger['tasks'], { calls, attempts }: History): Generator<Violation> {
  for (const task of tasks.values()) {
    const { startsWithinMs } = readPayload(task);
    if (startsWithinMs === undefined) continue;
    const submit = calls.find(({ taskId, method }) => taskId === task.id && method === 'submit');
    const attempt = attempts.find(({ taskId }) => taskId === task.id);
    const waitedMs = Math.round((attempt?.start.atMs ?? 0) - (submit?.start.atMs ?? Number.POSITIVE_INFINITY));
    if (waitedMs > startsWithinMs) yield { rule: 'held-up', taskId: task.id, message: `started after ${waitedMs} ms` };
  }
}
