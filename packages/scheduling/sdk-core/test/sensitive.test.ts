import { expect, test } from '@jest/globals';
import { decodeSpec, encodeSpec } from '@reeve/tasks';
import * as z from 'zod';
import { handler } from '../src/handlers/handler.ts';
import { checkHandler, mergeDefaults } from '../src/options/handler-defaults.ts';
import { buildSpec } from '../src/submit/task-request.ts';

const payload = z.object({ card: z.string(), users: z.array(z.object({ email: z.string() })).optional() });

test('a submit by reference stores the paths of the handler and its own', () => {
  const charge = handler({
    name: 'charge',
    payload,
    sensitive: ['users.email', 'token'],
    run: ({ card }) => ({ token: card }),
  });
  const data = encodeSpec(
    buildSpec({ ...mergeDefaults(charge, { sensitive: ['card', 'token'] }), handler: 'charge' }, 0),
  );
  expect(decodeSpec(data).sensitive).toEqual(['users.email', 'token', 'card']);
});

test('a malformed path fails the compiler, the worker and the submit', () => {
  // @ts-expect-error: neither the payload nor the result has it.
  const charge = handler({ name: 'charge', payload, sensitive: ['users[0].email'], run: ({ card }) => card.length });
  expect(() => checkHandler(charge, 'charge')).toThrow('Invalid sensitive path "users[0].email"');
  expect(() => buildSpec({ handler: 'charge', sensitive: ['a..b'] }, 0)).toThrow('Invalid sensitive path');
  expect(() => buildSpec({ argv: ['true'], sensitive: ['card'] }, 0)).toThrow('A command has no payload');
});
