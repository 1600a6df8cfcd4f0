import { chunk } from '@reeve/base';
import { findValue, isWorkflow, type TaskId } from '@reeve/tasks';
import { listAllTasks } from '../families/id-scan.ts';
import { readOutlines } from '../reads/read-pages.ts';
import { toSpecResult } from '../reads/read-records.ts';
import type { Target } from '../target.ts';

const SPECS_PER_READ = 5_000;

/** What the specs of a namespace say about its families. It holds only ids, so that any number of tasks fits. */
export interface TaskSurvey {
  readonly workflows: readonly TaskId[];
  /** By parent. */
  readonly children: ReadonlyMap<TaskId, readonly TaskId[]>;
}

/** Leaves out unreadable specs, whose tasks the primary fails. */
export async function surveyTasks({ client, layout }: Target): Promise<TaskSurvey> {
  const workflows: TaskId[] = [];
  const children = new Map<TaskId, TaskId[]>();
  for (const some of chunk([...(await listAllTasks({ client, layout }))], SPECS_PER_READ)) {
    const paths = some.map((taskId) => layout.task(taskId));
    for (const [at, result] of (await readOutlines(client, paths)).entries()) {
      const [taskId, spec] = [some[at] as TaskId, findValue(toSpecResult(result))];
      if (spec === undefined) continue;
      if (isWorkflow(spec)) workflows.push(taskId);
      if (spec.parent !== undefined && children.get(spec.parent)?.push(taskId) === undefined)
        children.set(spec.parent, [taskId]);
    }
  }
  return { workflows, children };
}
