import { parseMebibytes } from '@reeve/base';
import type { Devices, Resources, WorkerRecord } from '../records/task.ts';
import { BARE_MEMORY_MAX, BARE_MEMORY_MIN } from './memory-unit.ts';

export { toGivenResources } from './memory-unit.ts';

/** Maximum number of resources that a task may need. */
export const NEEDS_MAX = 8;
/** Maximum number of resources that a worker or a host may offer. */
export const RESOURCES_MAX = 32;
const DEVICES_MAX = 256;
const AMOUNT_MAX = 1e9;
/** Amounts are added in thousandths, so that ten times 0.1 is exactly 1. */
const UNITS = 1_000;

const NAME = /^[a-z][a-z0-9_-]{0,31}$/;
const NUMBER = /^(?:\d+(?:\.\d+)?|\.\d+)$/;
/** Kubernetes reads `500m` as a half, and Docker as 500 MiB, so the name of the resource has to decide. */
const LOWERCASE_M = /^(\d+(?:\.\d+)?|\.\d+)\s*m$/;
const SIZE_NAME = /mem|ram(?![a-z])|heap|shm|swap|cache|disk|ssd|storage|space|scratch|tmp/;
/** Covers indexes, and the UUIDs of GPUs and their partitions. */
const DEVICE_ID = /^[\w.:/-]{1,128}$/;

/** Amounts as users write them: numbers, or sizes such as `'16G'`. */
export type ResourceAmounts = Readonly<Record<string, number | string>>;

/** Device ids as users write them. */
export type DeviceIds = Readonly<Record<string, readonly (number | string)[]>>;

/** The resources and devices of a worker or a host. */
export type ResourceOffer = Pick<WorkerRecord, 'resources' | 'devices'>;

/** A validated value, or a message that names the problem and the fix. */
export type Validated<T> = { readonly value: T } | { readonly problem: string };

/** Validates amounts, converts sizes to MiB, and sorts them by name, so that equal needs encode to equal bytes. */
export function parseResources(given: unknown, namesMax: number): Validated<Resources> {
  if (!isObject(given)) return { problem: `Expected amounts by name, such as { cpu: 4 }; got ${quote(given)}.` };
  const entries = Object.entries(given).toSorted(([a], [b]) => (a < b ? -1 : 1));
  if (entries.length > namesMax)
    return { problem: `At most ${namesMax} resources are allowed; got ${entries.length}.` };
  const resources: Record<string, number> = {};
  for (const [name, text] of entries) {
    const amount = NAME.test(name) ? parseAmount(name, text) : invalidName(name);
    if ('problem' in amount) return amount;
    resources[name] = amount.value;
  }
  return { value: resources };
}

/** Like `parseResources`, for amounts that a user wrote: a very small or large `memory` requires a unit. */
export function parseGivenResources(given: unknown, namesMax: number): Validated<Resources> {
  const parsed = parseResources(given, namesMax);
  if ('problem' in parsed) return parsed;
  const memory = Number((given as ResourceAmounts).memory);
  if (memory > BARE_MEMORY_MAX)
    return {
      problem: `The amount ${memory} of memory has no unit. Write ${memory}B for bytes, or a size such as 16G.`,
    };
  if (!(memory > 0 && memory < BARE_MEMORY_MIN)) return parsed;
  return { problem: `The amount ${memory} of memory has no unit. Write ${memory}G, or ${memory}M if you mean MiB.` };
}

/** Leaves out the amounts of 0, which are never stored. */
export function omitZeros(resources: Resources): Resources {
  return Object.fromEntries(Object.entries(resources).filter(([, amount]) => amount > 0));
}

function parseAmount(name: string, given: unknown): Validated<number> {
  const amount = typeof given === 'string' ? parseText(name, given.trim()) : given;
  const isValid = typeof amount === 'number' && amount >= 0 && amount <= AMOUNT_MAX;
  // Tolerates the rounding error of a computed amount, such as 3 * 0.1.
  if (isValid && Math.abs(toUnits(amount) / UNITS - amount) <= amount * 1e-14)
    return { value: toUnits(amount) / UNITS };
  const other = name === 'cpu' ? 'millicores such as 500m' : 'a size with an uppercase unit, such as 512M or 16G';
  const advice = `Use a number with at most three decimals, such as 4 or 0.5, or ${other}.`;
  return { problem: `Invalid amount ${quote(given)} of resource ${name}. ${advice}` };
}

function parseText(name: string, text: string): number | undefined {
  if (NUMBER.test(text)) return Number(text);
  const [, count] = LOWERCASE_M.exec(text) ?? [];
  if (name === 'cpu') return count === undefined ? undefined : Number(count) / UNITS;
  return count === undefined || SIZE_NAME.test(name) ? parseMebibytes(text) : undefined;
}

/** Validates what a worker or a host offers. Each kind of device also becomes a resource, with the number of its ids. */
export function parseOffer(resources: unknown = {}, devices: unknown = {}): Validated<ResourceOffer> {
  const ids = parseDevices(devices);
  if ('problem' in ids) return ids;
  const amounts = parseResources(resources, RESOURCES_MAX);
  if ('problem' in amounts) return amounts;
  const all = { ...amounts.value };
  for (const [name, { length }] of Object.entries(ids.value)) {
    if (Object.hasOwn(all, name) && all[name] !== length)
      return {
        problem: `Resource ${name} has the amount ${all[name]}, but its devices count as ${length}. Remove the amount.`,
      };
    all[name] = length;
  }
  const offered = omitZeros(all);
  const hasDevices = Object.keys(ids.value).length > 0;
  return {
    value: {
      ...(Object.keys(offered).length > 0 && { resources: offered }),
      ...(hasDevices && { devices: ids.value }),
    },
  };
}

function parseDevices(given: unknown): Validated<Devices> {
  if (!isObject(given) || Object.keys(given).length > RESOURCES_MAX)
    return {
      problem: `Expected up to ${RESOURCES_MAX} lists of device ids, such as { gpu: [0, 1] }; got ${quote(given)}.`,
    };
  const devices: Record<string, readonly string[]> = {};
  for (const [name, list] of Object.entries(given)) {
    if (!NAME.test(name)) return invalidName(name);
    const ids = Array.isArray(list) ? list.map((id) => (typeof id === 'number' ? `${id}` : id)) : [];
    const isValid = ids.every((id) => typeof id === 'string' && DEVICE_ID.test(id)) && new Set(ids).size === ids.length;
    if (!isValid || ids.length === 0 || ids.length > DEVICES_MAX) {
      const advice = `List 1 to ${DEVICES_MAX} different ids of letters, digits and ". _ - : /", such as 0,1.`;
      return { problem: `Invalid ids ${quote(list)} of device ${name}. ${advice}` };
    }
    devices[name] = ids;
  }
  return { value: devices };
}

function invalidName(name: string): { readonly problem: string } {
  const advice = 'Use up to 32 lowercase letters, digits, "_" and "-", starting with a letter, such as cpu or gpu.';
  return { problem: `Invalid resource name ${quote(name)}. ${advice}` };
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !(Symbol.iterator in value);
}

function quote(value: unknown): string {
  const text = String(value).slice(0, 200);
  return typeof value === 'string' || Array.isArray(value) ? JSON.stringify(text) : text;
}

function toUnits(amount: number): number {
  return Math.round(amount * UNITS);
}

/** Returns the amount of one resource; 0 if it is not listed. */
export function amountOf(resources: Resources | undefined, name: string): number {
  return resources !== undefined && Object.hasOwn(resources, name) ? (resources[name] as number) : 0;
}

/** Formats amounts as they are typed: `cpu=4, memory=16G`. */
export function formatResources(resources: Resources): string {
  const format = ([name, amount]: readonly [string, number]) => {
    if (name !== 'memory') return `${name}=${amount}`;
    return amount > 0 && amount % 1024 === 0 ? `${name}=${amount / 1024}G` : `${name}=${amount}M`;
  };
  return Object.entries(resources).map(format).join(', ');
}

/** The free resources of a worker or a host. */
export class ResourceBudget {
  readonly #offer: ResourceOffer;
  /** In thousandths. */
  readonly #used = new Map<string, number>();

  /** @param held the needs of the tasks or workers that it has already */
  constructor(offer: ResourceOffer, held: readonly Resources[] = []) {
    this.#offer = offer;
    for (const needs of held) this.take(needs);
  }

  fits(needs: Resources): boolean {
    for (const name in needs) if (this.#cost(needs, name) > this.#free(name)) return false;
    return true;
  }

  /** Lists the resources of which too little is free. */
  findLacking(needs: Resources): readonly string[] {
    return Object.keys(needs).filter((name) => this.#cost(needs, name) > this.#free(name));
  }

  take(needs: Resources): void {
    for (const name in needs) this.#used.set(name, (this.#used.get(name) ?? 0) + this.#cost(needs, name));
  }

  /** Returns a copy in which these needs are free again. */
  without(released: readonly Resources[]): ResourceBudget {
    const copy = new ResourceBudget(this.#offer);
    for (const [name, used] of this.#used) {
      const costs = released.map((needs) => (Object.hasOwn(needs, name) ? this.#cost(needs, name) : 0));
      copy.#used.set(
        name,
        costs.reduce((left, cost) => left - cost, used),
      );
    }
    return copy;
  }

  used(name: string): number {
    return (this.#used.get(name) ?? 0) / UNITS;
  }

  free(name: string): number {
    return Math.max(0, this.#free(name)) / UNITS;
  }

  /** Returns how many tasks with these needs fit at once. */
  countFitting(needs: Resources): number {
    return Math.min(...Object.keys(needs).map((name) => Math.floor(this.#free(name) / this.#cost(needs, name))));
  }

  #total(name: string): number {
    return toUnits(amountOf(this.#offer.resources, name));
  }

  #free(name: string): number {
    return this.#total(name) - (this.#used.get(name) ?? 0);
  }

  /** A device is never shared, so a fraction takes a whole one. */
  #cost(needs: Resources, name: string): number {
    const { devices } = this.#offer;
    const amount = needs[name] as number;
    return toUnits(devices !== undefined && Object.hasOwn(devices, name) ? Math.ceil(amount) : amount);
  }
}
