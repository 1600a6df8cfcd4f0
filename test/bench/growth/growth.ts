import { setTimeout as sleep } from 'node:timers/promises';
import { parseCount, parseList } from '../flags.ts';
import { formatCells, formatHeader } from '../workloads/table.ts';
import { Cluster, type Dimension, type Figures } from './cluster.ts';
import { LOADED } from './loaded.ts';
import { PROBED } from './probed.ts';
import { RESTARTS } from './restarts.ts';
import { ROLLOUTS } from './rollouts.ts';

const DEADLINE_MS = 900_000;
const DIMENSIONS = { ...PROBED, ...ROLLOUTS, ...LOADED, ...RESTARTS };

export const dimensionNames = Object.keys(DIMENSIONS);

interface GrowthFlags {
  readonly only?: string | undefined;
  readonly sizes?: string | undefined;
}

/** Measures each dimension at several sizes, and prints a table with the ratio of the last size to the first. */
export async function benchGrowth(flags: GrowthFlags, say: (line: string) => void): Promise<void> {
  const given = flags.sizes?.split(',').map((size) => parseCount('--sizes', size));
  for (const name of parseList('--only', flags.only ?? dimensionNames.join(), dimensionNames)) {
    const dimension = DIMENSIONS[name] as Dimension;
    const sizes = given ?? dimension.sizes;
    say(`\n${formatHeader([`\`${name}\`: ${dimension.counts}`, ...sizes.map(String), 'Ratio'])}`);
    const results: Figures[] = [];
    for (const size of sizes) results.push(await measure(dimension, size));
    for (const figure of Object.keys(results[0] ?? {})) {
      const values = results.map((result) => result[figure] as number);
      say(formatCells([figure, ...[...values, (values.at(-1) as number) / (values[0] as number)].map(formatNumber)]));
    }
  }
}

async function measure(dimension: Dimension, size: number): Promise<Figures> {
  const cluster = new Cluster();
  const deadline = sleep(DEADLINE_MS, undefined, { ref: false }).then(() => {
    throw new RangeError(`Timed out after ${DEADLINE_MS} ms with ${size} ${dimension.counts}`);
  });
  try {
    return await Promise.race([
      cluster.start(dimension.masterArgs).then(() => dimension.measure(cluster, size)),
      deadline,
    ]);
  } finally {
    await cluster.stop();
  }
}

function formatNumber(value: number): string {
  return Number.isFinite(value) ? value.toLocaleString('en-US', { maximumSignificantDigits: 3 }) : '';
}
