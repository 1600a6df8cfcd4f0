import { spawnSync } from 'node:child_process';

/** Timeout for `ps`. */
const LIST_MS_MAX = 1_000;

/** Returns all descendants of a process, or none if `ps` is unavailable. */
export function findDescendants(pid: number): readonly number[] {
  const { stdout } = spawnSync('ps', ['-A', '-o', 'pid=,ppid='], { encoding: 'utf8', timeout: LIST_MS_MAX });
  return stdout ? parseDescendants(stdout, pid) : [];
}

/** Finds descendants in a process list with a `pid ppid` pair on each line. */
export function parseDescendants(list: string, pid: number): readonly number[] {
  const childrenOf = new Map<number, number[]>();
  for (const line of list.split('\n')) {
    const [child, parent] = line.trim().split(/\s+/).map(Number);
    if (child === undefined || parent === undefined) continue;
    const siblings = childrenOf.get(parent);
    if (siblings === undefined) childrenOf.set(parent, [child]);
    else siblings.push(child);
  }
  const found: number[] = [];
  for (let next: readonly number[] = [pid]; next.length > 0;) {
    next = next.flatMap((parent) => childrenOf.get(parent) ?? []);
    found.push(...next);
  }
  return found;
}
