/** The roles in a namespace. Each includes reading. */
export const ROLES = ['operator', 'master', 'worker', 'submitter', 'viewer'] as const;

export type Role = (typeof ROLES)[number];

/** A description of each role, for help texts. */
export const ROLE_MEANINGS: Readonly<Record<Role, string>> = {
  operator: 'full access: settings, schedules, fleets, roles and task retries',
  master: 'assigns tasks to workers',
  worker: 'runs tasks and fleet workers',
  submitter: 'submits and cancels tasks',
  viewer: 'reads',
};

export function isRole(text: string): text is Role {
  return (ROLES as readonly string[]).includes(text);
}

/** Hides the password hash of a digest identity, as a coordinator does in ACLs. */
export function maskIdentity(identity: string): string {
  return identity.replace(/^(digest:[^:]*):.*/s, '$1:x');
}
