import { duration } from '@reeve/command/input/duration';
import type { TaskOptions } from '@reeve/sdk';
import { InvalidArgumentError, Option } from 'commander';

export type Retain = NonNullable<TaskOptions['retain']>;

export function retainOption(): Option {
  const description = 'Shorter retention after the task finishes: 1h, or by outcome as in succeeded=0,failed=3d';
  return new Option('--retain <duration>', description).argParser(addRetain);
}

/** The SDK checks the names of the outcomes. */
function addRetain(text: string, before: Retain | undefined): Retain {
  if (before === undefined && !text.includes('=')) return duration(text);
  const pairs = text.split(',').map((pair) => pair.split('=').map((part) => part.trim()));
  if ((before !== undefined && typeof before !== 'object') || pairs.some(({ length }) => length !== 2))
    throw new InvalidArgumentError('Expected one duration, or OUTCOME=DURATION pairs such as succeeded=0,failed=3d.');
  return { ...before, ...Object.fromEntries(pairs.map(([outcome, time = '']) => [outcome, duration(time)])) };
}
