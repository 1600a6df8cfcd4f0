import { type RankedWrite, rankOther, rankWrite } from '@reeve/base/write-priority';
import type { ClassifyWrite, GrowingWrite, MeasureSubtree } from '@reeve/server';

/**
 * Ranks a write by what it does for Reeve's tasks, so that back-pressure also holds for producers that ignore it and for
 * other ZooKeeper clients. Its owner is its namespace, or else its top-level znode.
 */
export const classifyWrite: ClassifyWrite = ({ kind, path, data }, measure) => {
  const write: RankedWrite = { kind, bytes: data?.length ?? 0, readText: () => toText(data) };
  const root = findNamespaceRoot(path, measure);
  if (root === undefined) {
    const [, top] = path.split('/', 2);
    return top === 'zookeeper' ? undefined : { priority: rankOther(write), ownerBytes: measure(`/${top}`) ?? 0 };
  }
  const priority = rankWrite(write, path.slice(root.length + 1));
  if (priority === undefined) return undefined;
  return { priority, ownerBytes: (measure(root || '/') ?? 0) - (measure(`${root}/namespaces`) ?? 0) };
};

/** Returns the closest namespace root at or above a path. The top of the tree is the empty string. */
function findNamespaceRoot(path: string, measure: MeasureSubtree): string | undefined {
  for (let root = path; ; root = root.slice(0, root.lastIndexOf('/'))) {
    if (measure(`${root}/primary`) !== undefined && measure(`${root}/assignments`) !== undefined) return root;
    if (root === '') return undefined;
  }
}

function toText(data: GrowingWrite['data']): string {
  if (data === null || Buffer.isBuffer(data)) return String(data);
  const bytes = Buffer.allocUnsafe(data.length);
  data.copyTo(bytes, 0);
  return bytes.toString();
}
