import { expect, test } from '@jest/globals';
import { ReeveError, type ReeveErrorCode } from '@reeve/sdk';
import { problemOf } from '../src/api/api-error.ts';

test.each<[ReeveErrorCode, number]>([
  ['namespace_full', 409],
  ['namespace_unknown', 404],
  ['aborted', 499],
])('%s maps to status %i', (code, status) => {
  expect(problemOf(new ReeveError({ code }, 'why'))).toMatchObject({ code, status, detail: 'why' });
});

test('an unexpected error does not reveal its message', () => {
  expect(problemOf(new Error('secret'))).toMatchObject({ status: 500, detail: expect.not.stringContaining('secret') });
});
