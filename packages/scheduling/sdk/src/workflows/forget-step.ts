/* A retry from a step removes what the step has left, because a workflow runs exactly the steps that have left nothing. */

import { chunk } from '@reeve/base';
import { JoinStore, RerunStore, StepFactsStore, TaskChangesStore, TaskStore } from '@reeve/task-store';
import { findValue, type Layout, type TaskId, taskIdTime } from '@reeve/tasks';
import { childTime } from '../children/child-id.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { listTaskIds } from '../query/task-records.ts';
import { ReeveError } from '../reeve-error.ts';

const PAGE_SIZE = 1_000;

interface Place {
  readonly connection: ReconnectingClient;
  readonly layout: Layout;
}

export interface ForgottenStep {
  readonly name: string;
  readonly taskIds: readonly TaskId[];
  /** The workflow, and its failed predecessors if it is nested. */
  readonly parents: readonly TaskId[];
}

/** Idempotent. @throws ReeveError `task_not_finished`, before it changes anything */
export async function forgetStep(place: Place, step: ForgottenStep, options: CallOptions): Promise<void> {
  const { connection, layout } = place;
  const { readKeyStep } = await import('@reeve/workflows');
  await requireUnneeded(place, step, options);
  await markChildrenReplaced(place, step.taskIds, options);
  for (const taskId of step.parents) {
    await connection.run(async (client, request) => {
      await new StepFactsStore(client, layout).forget({ taskId, step: step.name }, request);
      await new JoinStore(client, layout).forget(taskId, (key) => readKeyStep(key) === step.name, request);
    }, options);
  }
  for (const taskIds of chunk(step.taskIds, PAGE_SIZE)) {
    await connection.runGuarded(
      (client, request) => new TaskChangesStore(client, layout).remove(taskIds, { ...request, isRerun: true }),
      options,
    );
  }
}

async function requireUnneeded(
  { connection, layout }: Place,
  step: ForgottenStep,
  options: CallOptions,
): Promise<void> {
  for (const taskIds of chunk(step.taskIds, PAGE_SIZE)) {
    const [taskId] = await connection.run(
      (client, request) => new TaskChangesStore(client, layout).findNeeded(taskIds, request),
      options,
    );
    if (taskId === undefined) continue;
    const message = `Cannot retry from step "${step.name}": its task ${taskId} is unfinished, or an unfinished task has joined it.`;
    throw new ReeveError({ code: 'task_not_finished', taskId, advice: 'Wait for that task, or cancel it.' }, message);
  }
}

/** Without their parents, a bulk retry could not tell that the children belong to an earlier run of the workflow. */
async function markChildrenReplaced(
  { connection, layout }: Place,
  parents: readonly TaskId[],
  options: CallOptions,
): Promise<void> {
  const [deleted, times] = [new Set<TaskId | undefined>(parents), new Set(parents.map(childTime))];
  const all = await connection.run(
    (client, request) => listTaskIds(client, { layout, request }, layout.tasks),
    options,
  );
  const candidates = [...all].filter((taskId) => times.has(taskIdTime(taskId)));
  for (const taskIds of chunk(candidates, PAGE_SIZE)) {
    await connection.run(async (client, request) => {
      const specs = await new TaskStore(client, layout).readSpecOutlines(taskIds, request);
      const reruns = taskIds.flatMap((original, at) => {
        const parent = findValue(specs[at])?.parent;
        return parent !== undefined && deleted.has(parent) ? [{ taskId: parent, original }] : [];
      });
      await new RerunStore(client, layout).mark(reruns, request);
    }, options);
  }
}
