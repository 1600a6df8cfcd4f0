import { isSerialKey, type NewTask } from '@reeve/tasks';

/**
 * Numbers the serial tasks, and splits the list into groups that must be written one after another. Within a group, tasks
 * with and without a unique key are written in separate transactions, and commit order decides which serial task runs
 * first. So a group has only one of the two kinds for each serial key.
 */
export function groupInOrder<Task extends NewTask>(tasks: readonly Task[]): readonly (readonly Task[])[] {
  const groups: Task[][] = [[]];
  const isUniqueByKey = new Map<string, boolean>();
  for (const [position, task] of tasks.entries()) {
    const keys = task.spec.keys?.filter(isSerialKey) ?? [];
    const isUnique = task.spec.unique !== undefined;
    if (keys.some((key) => isUniqueByKey.get(key) === !isUnique)) {
      groups.push([]);
      isUniqueByKey.clear();
    }
    for (const key of keys) isUniqueByKey.set(key, isUnique);
    groups.at(-1)?.push(keys.length > 0 ? { ...task, spec: { position, ...task.spec } } : task);
  }
  return groups;
}
