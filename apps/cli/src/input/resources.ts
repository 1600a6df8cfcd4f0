import type { Devices, Resources } from '@reeve/tasks';
import {
  NEEDS_MAX,
  parseGivenResources,
  parseOffer,
  RESOURCES_MAX,
  toGivenResources,
  type Validated,
} from '@reeve/tasks/resources';
import { type Command, InvalidArgumentError } from 'commander';

/** The parsed flags of `withResources`. */
export interface RawResources {
  readonly resource?: Resources;
  readonly devices?: Devices;
}

/** Adds the flags with which a worker or an agent offers resources. */
export function withResources(command: Command, resourceHelp: string): Command {
  return command
    .option('--resource <name=amount>', resourceHelp, addAmount(RESOURCES_MAX))
    .option('--devices <name=ids>', 'Devices to allocate, such as gpu=0,1 (can be repeated)', addDevices);
}

/** Parser for `--needs`. */
export const addNeed = addAmount(NEEDS_MAX);

function addAmount(namesMax: number): (text: string, before?: Resources) => Resources {
  return (text, before = {}) => {
    const [name, amount] = split(text, before, 'NAME=AMOUNT, such as cpu=4 or memory=16G');
    return unwrap(parseGivenResources({ ...toGivenResources(before), [name]: amount }, namesMax));
  };
}

function addDevices(text: string, before: Devices = {}): Devices {
  const [name, ids] = split(text, before, 'NAME=ID,ID, such as gpu=0,1');
  return unwrap(parseOffer({}, { ...before, [name]: ids.split(',').map((id) => id.trim()) })).devices ?? {};
}

function split(text: string, before: object, form: string): readonly [name: string, value: string] {
  const [name = '', value, ...more] = text.split('=').map((part) => part.trim());
  if (value === undefined || more.length > 0)
    throw new InvalidArgumentError(`Expected one ${form}. Repeat the option for more.`);
  if (Object.hasOwn(before, name)) throw new InvalidArgumentError(`${name} is already set.`);
  return [name, value];
}

function unwrap<T>(parsed: Validated<T>): T {
  if ('problem' in parsed) throw new InvalidArgumentError(parsed.problem);
  return parsed.value;
}
