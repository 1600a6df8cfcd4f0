import { quote, usageError } from '@reeve/command/cli-error';
import { optionValue } from '@reeve/command/input/option-value';
import type { Stage } from '@reeve/configuration';
import type { Command } from 'commander';
import { addPair, type Pairs } from '../../input/pairs.ts';

/** Parsed options that select the subscribers of a rollout. */
export interface RawStage {
  readonly share?: number;
  readonly label?: Pairs;
}

const PERCENT = 100;

/** Adds `--share` and `--label`. */
export function withStageOptions(command: Command): Command {
  return command
    .option('--share <percent>', 'Roll out to this percentage of subscribers, such as 10%', optionValue(parseShare))
    .option('--label <name=value>', 'Roll out to subscribers with this label (can be repeated)', addPair);
}

/** Returns undefined if neither option is set. */
export function toStage({ share, label }: RawStage): Stage | undefined {
  if (share === undefined && label === undefined) return undefined;
  return { ...(share !== undefined && { share }), ...(label !== undefined && { labels: label }) };
}

export function stageText({ share, labels = {} }: Stage): string {
  const named = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
  if (share !== undefined)
    return [`${Number((share * PERCENT).toFixed(2))}%`, ...(named.length > 0 ? ['of', ...named] : [])].join(' ');
  return named.length === 0 ? 'all' : named.join(' ');
}

function parseShare(text: string): number {
  const percent = Number(/^(\d+(?:\.\d+)?)%$/.exec(text)?.[1]);
  if (percent > 0 && percent <= PERCENT) return percent / PERCENT;
  throw usageError(`Invalid percentage ${quote(text)}`, 'Use a value above 0% and up to 100%, such as 10%.');
}
