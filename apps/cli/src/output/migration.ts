import type { Comparison, MigrateOptions, MigrationReport } from '@reeve/migration';

/** Maximum number of differences to list. */
const SHOWN_MAX = 100;

export function reportLines(report: MigrationReport, mode: MigrateOptions['mode']): string {
  const { created, dataSet, aclSet, deleted, counterPairs, znodes, ephemerals, passes } = report;
  const would = mode === 'rehearse' ? 'would be ' : '';
  const kinds = `${report.containers} containers, ${report.ttls} with a TTL`;
  return [
    `${znodes} znodes, ${created} ${would}created (${kinds}), ${dataSet} data values and ${aclSet} ACLs ` +
      `${would}set, ${deleted} ${would}deleted`,
    `sequence counters ${would}advanced by ${counterPairs}`,
    `${ephemerals} ephemeral znodes skipped; their owners recreate them after connecting to the target`,
    ...(mode === 'rehearse' ? [] : [`${passes} passes`]),
  ].join('\n');
}

/** `known` with `--all-persistent`; otherwise container and TTL znodes are only identified from the source's files. */
interface ShortcomingOptions {
  readonly lifetimes: 'known' | 'as_told';
}

/** Lists the ways in which the target differs from the source, or may differ. */
export function shortcomings(report: MigrationReport, { lifetimes }: ShortcomingOptions): readonly string[] {
  const sentences: string[] = [];
  const { unknownLifetimes: unknown, counterGaps: gaps, outcome } = report;
  if (unknown > 0 && lifetimes === 'as_told') {
    sentences.push(
      `${unknown} znodes were copied as persistent, because the protocol does not identify container and TTL ` +
        'znodes. Pass --from-data-dir, or --all-persistent if the source has none.',
    );
  }
  const [first] = gaps;
  if (first !== undefined) {
    sentences.push(
      `${gaps.length} sequence counters differ. For example, the next number for ${first.path} is ` +
        `${first.source} at the source and ${first.target} at the target. Increase --counter-max to advance ` +
        'counters that are behind.',
    );
  }
  if (outcome === 'changing') {
    sentences.push('The source changed during every pass. Stop its writers, then run again with --continue.');
  }
  return sentences;
}

/** Formats the result of `--verify`. */
export function comparisonLines({ znodes, differences }: Comparison): string {
  if (differences.length === 0) return `Source and target are identical: ${znodes} znodes`;
  const shown = differences.slice(0, SHOWN_MAX).map(({ kind, path }) => `${kind.padEnd(8)}  ${path}`);
  const rest = differences.length - shown.length;
  const more = rest === 0 ? [] : [`and ${rest} more`];
  return [...shown, ...more, `${differences.length} differences in ${znodes} znodes`].join('\n');
}
