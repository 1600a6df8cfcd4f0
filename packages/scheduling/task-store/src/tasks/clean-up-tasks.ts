import type { Coordination, RequestOptions } from '@reeve/client';
import { isWorkflow, type Layout, type RecordResult, type TaskId, type TaskSpec } from '@reeve/tasks';
import { readOutlines } from '../reads/read-pages.ts';
import { toSpecResult, toZnode } from '../reads/read-records.ts';

/** Deleting and resubmitting ids can form a cycle. */
const DEPTH_MAX = 100;

interface Search {
  readonly layout: Layout;
  readonly specs: ReadonlyMap<TaskId, RecordResult<TaskSpec>>;
  /** Selects the tasks whose clean-ups count. */
  readonly isOwner: (taskId: TaskId) => boolean;
}

/** Returns the clean-up steps of workflows, the children that a durable task has submitted since its cancellation, and their descendants. */
export async function findCleanUpTasks(
  client: Coordination,
  { layout, specs, isOwner }: Search,
  options?: RequestOptions,
): Promise<ReadonlySet<TaskId>> {
  const found = new Set<TaskId>();
  let links = [...specs].flatMap(([taskId, spec]) => toLink(taskId, spec));
  for (let depth = 0; links.length > 0 && depth < DEPTH_MAX; depth += 1) {
    const parents = [...new Set(links.map(({ parent }) => parent))];
    const paths = parents.flatMap((taskId) => [layout.task(taskId), layout.cancel(taskId)]);
    const results = await readOutlines(client, paths, options);
    const parentSpecs = parents.map((_, at) => toSpecResult(results[2 * at]));
    links = links.flatMap(({ taskId, parent, czxid, isDetached }) => {
      const at = parents.indexOf(parent);
      const [spec, request] = [parentSpecs[at], toZnode(results[2 * at + 1])];
      if (spec?.kind !== 'found') return [];
      const isLater = request !== undefined && request.stat.czxid < czxid;
      if (!isDetached || !isOwner(parent) || !(isLater || isWorkflow(spec.value))) return toLink(taskId, spec);
      found.add(taskId);
      return [];
    });
  }
  return found;
}

/** The step from a task, or from one of its ancestors, to the next parent. */
interface Link {
  readonly taskId: TaskId;
  readonly parent: TaskId;
  /** Of the parent's child. */
  readonly czxid: number;
  readonly isDetached: boolean;
}

function toLink(taskId: TaskId, spec: RecordResult<TaskSpec>): readonly Link[] {
  if (spec.kind !== 'found' || spec.value.parent === undefined) return [];
  return [{ taskId, parent: spec.value.parent, czxid: spec.czxid, isDetached: spec.value.attached === false }];
}
