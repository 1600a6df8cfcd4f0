import { parentPath } from '@reeve/wire';
import type { CopiedZnodes, SeenZnode } from './copied-znodes.ts';
import { forEach } from './pool.ts';
import type { Scope } from './scope.ts';
import { nextSequenceNumber, READS_MAX, type Side } from './side.ts';
import type { Target } from './target.ts';

/** A sequence counter that could not be matched to the source. */
export interface CounterGap {
  readonly path: string;
  /** The next sequence number at the source, followed by that at the target. */
  readonly source: number;
  readonly target: number;
}

export interface CounterOptions {
  readonly copied: CopiedZnodes;
  readonly scope: Scope;
  readonly target: Target;
  /** Reads the target's counters. */
  readonly side: Side;
  /** Maximum create-delete pairs per znode. A counter that needs more is left behind. */
  readonly pairsMax: number;
}

/**
 * Advances the target's sequence counters to match the source, by creating and deleting a child.
 *
 * @returns the counters that are still behind, or already ahead
 */
export async function advanceCounters(context: CounterOptions): Promise<CounterGap[]> {
  const { copied, target, pairsMax } = context;
  const expected = expectedChildCounts(copied);
  const gaps: CounterGap[] = [];
  const parents = [...copied.entries()].filter(
    // The counters of quota znodes are irrelevant.
    ([path, known]) => known.kind === 'copied' && known.creates > 0 && !context.scope.isQuota(path),
  );
  await forEach(parents, READS_MAX, async ([path, known]: [string, SeenZnode]) => {
    const stat = await context.side.tree.exists(path);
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
