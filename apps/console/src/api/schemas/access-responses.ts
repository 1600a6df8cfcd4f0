import { AUDIT_CATEGORIES, AUDIT_OUTCOMES } from '@reeve/tasks/audit';
import * as z from 'zod';
import { RIGHTS } from '../../auth/rights.ts';
import { count, time } from './response-fields.ts';

// Response schemas of the routes for sessions, API keys and the audit log.

const right = z.enum(RIGHTS).meta({ id: 'Right' });
const allowedQueues = z.array(z.string()).optional().describe('Present when access is restricted to these queues.');

export const session = z
  .object({
    name: z.string(),
    kind: z.enum(['key', 'link', 'user']),
    may: z.array(right).describe('The rights that apply in at least one queue.'),
    rights: z
      .partialRecord(right, z.union([z.literal('all'), z.array(z.string())]))
      .describe('The queues in which each right applies.'),
    queues: allowedQueues,
    expiresAt: time.optional(),
    user: z
      .object({
        via: z.enum(['oidc', 'proxy']),
        email: z.string().optional().describe('Present if the address is verified.'),
        groups: z.array(z.string()).describe('At most 50 of the groups.'),
        grantee: z.string().describe('What names this user in a grant, such as "email:ada@example.com".'),
        notes: z.array(z.string()).describe('Reasons why a grant may not have matched.'),
        renew: z.literal(true).optional().describe('Present if a new sign-in may give more rights.'),
      })
      .optional()
      .describe('Present for a user. A user without a grant has no rights.'),
  })
  .meta({ id: 'Session' });
export type Session = z.infer<typeof session>;

export const signInMethods = z
  .object({
    oidc: z
      .object({ provider: z.string().describe('Host name of the issuer.') })
      .optional()
      .describe('Present if a browser can sign in at /api/v1/oidc/start.'),
    proxy: z
      .object({ user: z.string() })
      .optional()
      .describe('Present if a proxy names a user, who can sign in without a key.'),
    links: z.boolean().describe('Whether sign-in links work.'),
  })
  .meta({ id: 'SignInMethods' });
export type SignInMethods = z.infer<typeof signInMethods>;

const token = z
  .object({
    name: z.string(),
    may: z.array(right).readonly(),
    queues: z.array(z.string()).readonly().optional().describe('Present when access is restricted to these queues.'),
    createdAt: time,
    createdBy: z.string().optional(),
    owner: z.string().optional().describe('The person behind the key. It ends with their access.'),
    expiresAt: time.optional(),
    usedAt: time.optional().describe('Time of last use, accurate to 15 minutes.'),
  })
  .meta({ id: 'Token' });
export type TokenSummary = z.infer<typeof token>;
export const tokens = z.object({ tokens: z.array(token) }).meta({ id: 'TokenList' });
export const newToken = token
  .extend({ key: z.string().describe('The secret. It is not stored.') })
  .meta({ id: 'CreatedToken' });
export type CreatedToken = z.infer<typeof newToken>;
export const revoked = z.object({ name: z.string(), done: z.literal('revoked') }).meta({ id: 'RevokedToken' });
export const handedOver = z.object({ name: z.string(), owner: z.string() }).meta({ id: 'HandedOverToken' });

const removed = z.boolean().describe('Whether their sign-ins are refused.');
const personSummary = z
  .object({
    name: z.string(),
    keys: count.describe('Number of API keys that they own.'),
    removed,
    seenAt: time.optional().describe('Last use of a console through single sign-on, accurate to an hour.'),
  })
  .meta({ id: 'PersonSummary' });
export type PersonSummary = z.infer<typeof personSummary>;
export const people = z.object({ people: z.array(personSummary) }).meta({ id: 'PersonList' });

const host = z.string().describe('The host of the webhook. The rest of its URL may be secret.');
const schedules = z.array(z.object({ name: z.string(), webhook: host.optional() }));

export const person = z
  .object({
    name: z.string(),
    known: z.boolean().describe('Whether anything has this name. If not, it may be misspelt.'),
    removed,
    users: z.array(z.string()).describe('The recent users of single sign-on who have this name.'),
    keys: z
      .array(token)
      .describe('The API keys that they own. After a sign-out or removal: those that it has changed.'),
    otherKeys: z.array(token).describe('The API keys that they created but do not own. These keep working.'),
    schedules: schedules.describe('The schedules that they changed last.'),
    unattributed: schedules.describe('The schedules that have a webhook, but no recorded author.'),
    webhooks: z.array(z.object({ name: z.string(), webhook: host })).describe('Their webhooks for problems.'),
    fleets: z.array(z.string()).describe('The fleets whose latest revision they applied.'),
  })
  .meta({ id: 'Person' });
export type PersonReport = z.infer<typeof person>;

export const removal = person
  .extend({
    done: z
      .enum(['removed', 'partly removed'])
      .describe("`partly removed`: the cluster has no roles, or the console has only the owner's shared credential."),
  })
  .meta({ id: 'Removal' });
export type Removal = z.infer<typeof removal>;

const category = z.enum(AUDIT_CATEGORIES);

const auditEntry = z
  .object({
    id: z.string(),
    category,
    by: z.string(),
    unverified: z.literal(true).optional().describe('Present if the sender chose `by` itself.'),
    address: z.string().optional().describe('IP address of an HTTP client.'),
    action: z.string().describe('Such as `key.create`.'),
    object: z.string().optional().describe('Such as `key:ci`.'),
    taskIds: z.array(z.string()).optional().describe('In place of `object`: the tasks of one step of a bulk change.'),
    outcome: z.enum(AUDIT_OUTCOMES),
    reason: z.string().optional().describe('Error code, or the cause of a gap.'),
    call: z.string().describe('Method and route, command, or SDK method.'),
    about: z.record(z.string(), z.unknown()).describe('Details such as names and the filter.'),
    firstAt: time,
    lastAt: time,
    times: count.describe('Number of identical events from `firstAt` to `lastAt`.'),
  })
  .meta({ id: 'AuditEntry' });

export const audit = z
  .object({
    entries: z.array(auditEntry),
    next: z.string().optional().describe('Pass it as `before` to get the next page.'),
    shortened: z.array(category).optional().describe('The categories that have more entries than `perCategory`.'),
    gaps: z
      .array(auditEntry)
      .describe('The latest 100 periods within the requested time in which entries may be missing.'),
    endsAt: z.record(z.string(), time).describe('By category, the time up to which entries have been deleted.'),
    archived: z.boolean().describe('Whether history has answered. Otherwise these are only recent entries.'),
    incomplete: z.object({ code: z.literal('history_unavailable'), message: z.string() }).optional(),
    absentConsoles: z.array(z.string()).optional().describe('Hosts of consoles that have lost their session.'),
  })
  .meta({ id: 'AuditLog' });
export type AuditLog = z.infer<typeof audit>;
