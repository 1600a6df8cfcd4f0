import { getSession } from '@reeve/sdk/following';
import * as z from 'zod';
import { hasName } from '../../auth/users/person.ts';
import type { WithStore } from '../../bind-store.ts';
import { bindStore } from '../../bind-store.ts';
import { type EndOptions, isAccessShared, People } from '../../people/people.ts';
import { ApiError, invalidArgument } from '../api-error.ts';
import { excerpt } from '../excerpt.ts';
import { type ApiRoute, type RequestContext, route } from '../route.ts';
import { personName } from '../schemas/request-fields.ts';
import * as responses from '../schemas/responses.ts';
import { validate } from '../schemas/validate.ts';

const ending = z.strictObject({
  handOverTo: personName.optional().describe("The new owner of the person's API keys. Default: they are revoked."),
});

export const PEOPLE_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/people',
    may: 'admin',
    operationId: 'listPeople',
    summary: 'List recent users, the owners of API keys and links, and removed people',
    response: responses.people,
    run: async (context) => ({ people: await withPeople(context)((people) => people.list()) }),
  }),
  route({
    method: 'GET',
    path: '/people/{name}',
    may: 'admin',
    operationId: 'getPerson',
    summary: 'List what a person has created',
    response: responses.person,
    run: describePerson,
  }),
  route({
    method: 'POST',
    path: '/people/{name}/sign-out',
    may: 'admin',
    operationId: 'signOutPerson',
    summary: "End a person's sessions, links and API keys",
    description: 'Applies to this namespace. The person can sign in again.',
    body: ending,
    response: responses.person,
    about: ({ params, body }) => ({ ...params, ...body }),
    run: (context) => endAccess(context, { ...context.body, how: 'sign-out' }),
  }),
  route({
    method: 'POST',
    path: '/people/{name}/remove',
    may: 'admin',
    operationId: 'removePerson',
    summary: 'Sign a person out, and refuse their sign-ins',
    description: 'Applies to this namespace, and revokes no role.',
    body: ending,
    response: responses.removal,
    about: ({ params, body }) => ({ ...params, ...body }),
    run: async (context): Promise<responses.Removal> => {
      const { connection, layout } = getSession(context.state.reeve);
      const isPartial = await connection.run((client, request) => isAccessShared(client, layout.root, request));
      const report = await endAccess(context, { ...context.body, how: 'remove' });
      return { ...report, done: isPartial ? 'partly removed' : 'removed' };
    },
  }),
  route({
    method: 'POST',
    path: '/people/{name}/readmit',
    may: 'admin',
    operationId: 'readmitPerson',
    summary: 'Let a removed person sign in again',
    body: z.strictObject({}),
    response: responses.person,
    run: async (context) => {
      const name = readName(context);
      const wasRemoved = await withPeople(context)((people) => people.readmit(name));
      if (!wasRemoved) throw new ApiError({ code: 'not_found' }, `No removed person is named "${excerpt(name)}".`);
      context.state.directory.expire();
      return describePerson(context);
    },
  }),
];

function describePerson(context: RequestContext): Promise<responses.PersonReport> {
  const name = readName(context);
  return withPeople(context)((people) => people.describe(name));
}

async function endAccess(context: RequestContext, options: EndOptions): Promise<responses.PersonReport> {
  const { state, caller, call } = context;
  const name = readName(context);
  if (options.how === 'remove' && hasName(caller.person, [name])) {
    const advice = 'Ask another administrator, or run "reeve access remove".';
    throw invalidArgument('You cannot remove yourself.', advice);
  }
  const report = await withPeople(context)((people) => people.endAccess(name, options)).finally(() => {
    state.directory.expire();
    state.tokens.expire();
  });
  const { handOverTo: owner } = options;
  const change = {
    caller,
    call,
    action: owner === undefined ? 'key.revoke' : 'key.hand-over',
    about: { owner },
  } as const;
  await Promise.all(report.keys.map((key) => state.audit.note({ ...change, object: `key:${key.name}` })));
  return report;
}

function readName({ params }: RequestContext): string {
  return validate(z.object({ name: personName }), params).name;
}

function withPeople({ state }: RequestContext): WithStore<People> {
  return bindStore(state.reeve, People);
}
