import { expect, test } from '@jest/globals';
import { readUser } from '../../src/auth/oidc/claims.ts';

const GOOGLE = 'https://accounts.google.com';

test.each([
  [GOOGLE, 'ada@example.com', 'example.com', true],
  [GOOGLE, 'Ada@Example.com', 'example.com', true],
  [GOOGLE, 'ada@gmail.com', undefined, true],
  [GOOGLE, 'ada@example.com', undefined, false],
  [GOOGLE, 'ada@example.com', 'other.example', false],
  ['accounts.google.com', 'ada@example.com', undefined, false],
  ['https://id.example.com', 'ada@example.com', undefined, true],
])('readUser() of %s trusts %s with hd %s: %s', (iss, email, hd, isTrusted) => {
  const token = { iss, sub: 'id', groups: [] };
  const address = { email, email_verified: true, hd };
  for (const sources of [[{ ...token, ...address }], [token, address]]) {
    const user = readUser(sources, 'groups');
    expect([user.email, user.gaps]).toEqual(isTrusted ? [email, []] : [undefined, ['email_unmanaged']]);
  }
});
