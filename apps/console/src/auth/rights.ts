/** The rights that an API key can have, with their descriptions. */
export const RIGHT_MEANINGS = {
  read: 'view tasks, queues, machines and schedules, without payloads or results',
  payloads: 'view payloads, results and logs',
  submit: 'submit handler tasks; send signals',
  commands: 'submit commands, which gives full control of the workers',
  operate: 'retry, cancel, move and delete tasks; pause and limit queues; manage schedules',
  work: 'run tasks as an HTTP worker',
  admin: 'create and revoke API keys; view the audit log',
} as const;

export type Right = keyof typeof RIGHT_MEANINGS;

export const RIGHTS = Object.keys(RIGHT_MEANINGS) as readonly Right[];
export const READ_ONLY_RIGHTS: readonly Right[] = ['read', 'payloads'];
