// What both providers have in common. The programs in this directory need nothing else from the repository.
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { parseArgs } from 'node:util';

export const CLIENT = { id: 'reeve', secret: 'reeve-client-secret' };
export const PASSWORD = 'correct horse';

/** Eve has entered Ada's address, and has not verified it. */
export const USERS = {
  ada: { email: 'ada@example.com', email_verified: true, groups: ['staff'] },
  eve: { email: 'ada@example.com', email_verified: false, groups: ['guests'] },
  rita: { email: 'rita@example.com', email_verified: true, groups: ['staff', 'engineering'] },
  omar: { email: 'omar@example.com', email_verified: true, groups: ['engineering', 'on-call'] },
  bill: { email: 'bill@example.com', email_verified: true, groups: ['engineering', 'billing'] },
  nora: { email: 'nora@example.com', email_verified: true, groups: ['sales'] },
};

const { values } = parseArgs({ options: { port: { type: 'string' }, redirect: { type: 'string', multiple: true } } });
if (values.port === undefined || values.redirect === undefined) {
  console.error('Usage: node PROVIDER.mjs --port PORT --redirect URL [--redirect URL]...');
  process.exit(2);
}

export const port = Number(values.port);
export const redirects = values.redirect;

/** A different site from 127.0.0.1, so that a browser applies SameSite to the console's cookies. */
export const origin = `http://localhost:${port}`;

/** Every start has a new key, so a restart is a rotation. */
export const signingKey = {
  ...generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' }),
  kid: randomUUID(),
  alg: 'RS256',
  use: 'sig',
};
