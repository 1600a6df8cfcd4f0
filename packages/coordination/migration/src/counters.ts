import { eachLimited } from '@reeve/base';
import { parentPath } from '@reeve/wire';
import type { CopiedZnodes } from './copied-znodes.ts';
import type { CopyContext } from './copier.ts';
import { nextSequenceNumber, READS_MAX, readZnode, type Side } from './side.ts';

/** A sequence counter that could not be matched to the source. */
export interface CounterGap {
  readonly path: string;
  /** The next sequence number at the source, followed by that at the target. */
  readonly source: number;
  readonly target: number;
}

/**
 * Advances the target's sequence counters to match the source, by creating and deleting a child.
 *
 * @param side reads the target's counters
 * @param pairsMax maximum create-delete pairs per znode. A counter that needs more is left behind.
 * @returns the counters that are still behind, or already ahead
 */
export async function advanceCounters(
  { copied, target, scope }: CopyContext,
  side: Side,
  pairsMax: number,
): Promise<CounterGap[]> {
  const expected = expectedChildCounts(copied);
  const gaps: CounterGap[] = [];
  const parents = [...copied.entries()].filter(
    // The counters of quota znodes are irrelevant.
    ([path, known]) => known.kind === 'copied' && known.creates > 0 && !scope.isQuota(path),
  );
  await eachLimited(parents, READS_MAX, async ([path, known]) => {
    const stat = await side.tree.exists(path);
    const reached = stat === undefined ? (expected.get(path) ?? 0) : nextSequenceNumber(stat);
    const lacking = known.creates - reached;
    if (lacking < 0 || lacking > pairsMax) gaps.push({ path, source: known.creates, target: reached });
    else if (lacking > 0) await target.advance(path, lacking);
  });
  await target.settled();
  return gaps;
}

/** For a dry run: the counter values that copying the children would produce. */
function expectedChildCounts(copied: CopiedZnodes): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const [path, { kind }] of copied.entries()) {
    if (kind === 'ephemeral' || path === '/') continue;
    const parent = parentPath(path);
    counts.set(parent, (counts.get(parent) ?? 0) + 1);
  }
  return counts;
}

/** Advances the data versions that the record format needs, by writing the same data again. */
export async function advanceVersions({ copied, target, format }: CopyContext, side: Side): Promise<void> {
  const versioned = [...copied.entries()].filter(
    ([path, { kind, version }]) => kind === 'copied' && version > 0 && format.needsVersion(path),
  );
  await eachLimited(versioned, READS_MAX, async ([path, { version }]) => {
    const copy = await readZnode(side, path);
    if (copy === undefined) return;
    for (let reached = copy.stat.version; reached < version; reached += 1)
      await target.setData(path, copy.data, () => {});
  });
  await target.settled();
}
