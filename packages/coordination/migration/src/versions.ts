import type { CopyContext } from './copier.ts';
import { forEach } from './pool.ts';
import { READS_MAX, readZnode, type Side } from './side.ts';

/** Advances the data versions that the record format needs, by writing the same data again. */
export async function advanceVersions({ copied, target, format }: CopyContext, side: Side): Promise<void> {
  const versioned = [...copied.entries()].filter(
    ([path, { kind, version }]) => kind === 'copied' && version > 0 && format.needsVersion(path),
  );
  await forEach(versioned, READS_MAX, async ([path, { version }]) => {
    const copy = await readZnode(side, path);
    if (copy === undefined) return;
    for (let reached = copy.stat.version; reached < version; reached += 1)
      await target.setData(path, copy.data, () => {});
  });
  await target.settled();
}
