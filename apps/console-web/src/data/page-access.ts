import { coversQueue, type Right, type Rights } from '@reeve/console/rights';

/** Where an action needs its right: in `all` queues, in `any` queue, or in at least one of the listed queues. */
export type Queues = 'all' | 'any' | readonly string[];

export type Need = readonly [right: Right, queues: Queues];

export function allows(rights: Rights, [right, queues]: Need): boolean {
  const scope = rights[right];
  if (queues === 'all') return scope === 'all';
  return queues === 'any' ? scope !== undefined : queues.some((queue) => coversQueue(scope, queue));
}

/** These pages describe the whole cluster, so a user who reads only some queues cannot open them. */
const CLUSTER_PAGES = ['', 'handlers', 'schedules', 'machines', 'workers', 'fleets'];
const ADMIN_PAGES = ['access', 'audit'];

/** Returns the right that a page of the console requires. */
export function findPageNeed(href: string): Need {
  const [, page = '', name, search] = /^\/([^/?]*)(?:\/([^?]+))?(.*)$/.exec(href) ?? [];
  if (ADMIN_PAGES.includes(page)) return ['admin', 'all'];
  if (page === 'submit') {
    const queue = new URLSearchParams(search).get('queue');
    return ['submit', queue ? [queue] : 'any'];
  }
  // Queue names need no percent-encoding.
  if (page === 'queues' && name !== undefined) return ['read', [name]];
  return ['read', CLUSTER_PAGES.includes(page) ? 'all' : 'any'];
}

/** Says what a user with these rights lacks. */
export function describeNeed(rights: Rights, [right, queues]: Need): string {
  const where = rights[right] === undefined ? '' : ` for ${queues === 'all' ? 'all queues' : `queue ${queues}`}`;
  return `Requires the "${right}" right${where}`;
}
