/** The rights that an API key or a user can have, with their descriptions. */
export const RIGHT_MEANINGS = {
  read: 'view tasks, queues, machines and schedules, without payloads or results',
  payloads: 'view payloads, results and logs',
  reveal: 'view the values that handlers mark as sensitive; needs payloads',
  submit: 'submit handler tasks; send signals',
  commands: 'submit commands, which gives full control of the workers',
  operate: 'retry, cancel, move and delete tasks; pause and limit queues; manage schedules',
  work: 'run tasks as an HTTP worker',
  admin: 'manage API keys; sign out and remove people; view the audit log',
} as const;

export type Right = keyof typeof RIGHT_MEANINGS;

export const RIGHTS = Object.keys(RIGHT_MEANINGS) as readonly Right[];
export const READ_ONLY_RIGHTS: readonly Right[] = ['read', 'payloads'];

/** The queues in which a right applies. */
export type Scope = 'all' | readonly string[];

/** Each right has its own queues, so that two grants never combine into more than each gives. */
export type Rights = Readonly<Partial<Record<Right, Scope>>>;

/** @param queues absent for all queues */
export function toRights(may: readonly Right[], queues?: readonly string[]): Rights {
  return Object.fromEntries(may.map((right) => [right, queues ?? 'all']));
}

export function mergeRights(all: readonly Rights[]): Rights {
  const merged: Partial<Record<Right, Scope>> = {};
  for (const right of RIGHTS) {
    const scopes = all.flatMap((rights) => (rights[right] === undefined ? [] : [rights[right]]));
    if (scopes.length > 0) merged[right] = scopes.includes('all') ? 'all' : [...new Set(scopes.flat())];
  }
  return merged;
}

/** Returns the rights that apply in at least one queue. */
export function listRights(rights: Rights): readonly Right[] {
  return RIGHTS.filter((right) => rights[right] !== undefined);
}

export function coversQueue(scope: Scope | undefined, queue: string): boolean {
  return scope === 'all' || scope?.includes(queue) === true;
}
