import { LATEST_CHANGES } from '@reeve/operations/audit';
import {
  AUDIT_ACTIONS,
  AUDIT_CATEGORIES,
  AUDIT_LIMIT_MAX,
  AUDIT_OUTCOMES,
  expandAction,
  formatAuditPosition,
  parseAuditPosition,
} from '@reeve/tasks/audit';
import * as z from 'zod';
import { invalidArgument } from '../api-error.ts';
import { readShared, SHARED_HEADER } from '../freshness.ts';
import { type ApiRoute, route } from '../route.ts';
import { countParameter } from '../schemas/request-fields.ts';
import * as responses from '../schemas/responses.ts';
import { filterFields } from '../schemas/task-filter.ts';

const LIMIT = 100;

/** Accepts a repeated parameter, and values separated by commas, in any case. */
function listOf<Value extends string>(expand: (word: string) => readonly Value[], known: readonly string[]) {
  return z
    .union([z.string(), z.array(z.string())])
    .transform((given, context) => {
      const found = [given].flat().flatMap((text) => text.split(',').map((word) => expand(word.trim().toLowerCase())));
      if (found.every((values) => values.length > 0)) return [...new Set(found.flat())];
      context.issues.push({ code: 'custom', message: `must be one of ${known.join(', ')}`, input: given });
      return z.NEVER;
    })
    .optional();
}

function anyOf<Value extends string>(values: readonly Value[]) {
  return listOf((word) => values.filter((value) => value === word), values).describe(`Any of ${values.join(', ')}.`);
}

const name = z.string().trim().min(1).max(500).optional();
const count = countParameter(AUDIT_LIMIT_MAX).optional();

const query = z.strictObject({
  since: filterFields.since.describe('Only entries at or after this time.'),
  until: filterFields.until.describe('Only entries before this time.'),
  by: name.describe('Name of the actor or a part of it, in any case.'),
  address: name.describe("The client's IP address, or a part of it."),
  action: listOf(expandAction, AUDIT_ACTIONS).describe(
    'Actions such as `key.create`, or their subject, such as `key`.',
  ),
  object: name.describe('Such as `key:ci`, a part of the name, or a short task id.'),
  outcome: anyOf(AUDIT_OUTCOMES),
  category: anyOf(AUDIT_CATEGORIES),
  limit: count.describe(`Maximum number of entries. Default: ${LIMIT}.`),
  before: z
    .string()
    .refine((text) => parseAuditPosition(text) !== undefined, 'must be the "next" of the previous page')
    .optional()
    .describe('The `next` of the previous page.'),
  perCategory: count.describe('Return this many entries of each category, instead of a page.'),
});

export const AUDIT_ROUTE: ApiRoute = route({
  method: 'GET',
  path: '/audit',
  may: 'admin',
  operationId: 'getAuditLog',
  summary: 'Query the audit log, newest first',
  description: `Without parameters, returns the latest ${LATEST_CHANGES.limit} entries of each category whose outcome is \`ok\`. Otherwise it returns a page, which can be short or empty and still have \`next\`.`,
  query,
  headers: SHARED_HEADER,
  response: responses.audit,
  run: async (context) => {
    const { limit, before, perCategory, ...filter } = context.query;
    if (perCategory !== undefined && (limit ?? before) !== undefined)
      throw invalidArgument('"perCategory" cannot be combined with "limit" or "before".');
    const isBare = Object.values(context.query).every((value) => value === undefined);
    const page = { limit: limit ?? LIMIT, before: before === undefined ? undefined : parseAuditPosition(before) };
    const asked = { ...filter, ...(perCategory === undefined ? page : { limit: perCategory, perCategory: true }) };
    const request = isBare ? LATEST_CHANGES : asked;
    const read = (options: { readonly signal?: AbortSignal }) => context.state.audit.read(request, options);
    const { next, ...report } = await (isBare ? readShared(context, 'audit', read) : read({ signal: context.signal }));
    return { ...report, ...(next && { next: formatAuditPosition(next) }) };
  },
});
