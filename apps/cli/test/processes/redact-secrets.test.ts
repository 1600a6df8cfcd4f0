import { expect, test } from '@jest/globals';
import { findSecrets } from '../../src/processes/redact-secrets.ts';

test.each<[string, readonly string[], readonly string[]]>([
  [
    'credentials in arguments',
    ['reeve', 'worker', '--auth', 'digest:me:a', '--auth=sasl:me:b', '--slots', '4'],
    ['digest:me:a', 'sasl:me:b'],
  ],
  [
    'credentials of migrate',
    ['reeve', 'migrate', '--from-auth', 'digest:me:a', '--to-auth=digest:me:b'],
    ['digest:me:a', 'digest:me:b'],
  ],
  ['the variable', ['PATH=/bin', 'REEVE_AUTH=digest:me:a=b\ndigest:you:c', 'HOME=/'], ['digest:me:a=b\ndigest:you:c']],
  [
    'database URLs',
    ['--database', 'postgres://a', '--database-file', 'f', 'REEVE_HISTORY_DATABASE=b'],
    ['postgres://a', 'b'],
  ],
  ['no file names', ['reeve', '--auth', '@file', '--auth=@file', 'REEVE_AUTH=@file'], []],
  ['nothing else', ['reeve', '--author', 'ada', 'MY_REEVE_AUTH=x', '--auth'], []],
])('findSecrets() finds %s', (_, texts, secrets) => {
  const shown = Buffer.from(texts.map((text) => `${text}\0`).join(''));
  expect(findSecrets(shown).map(({ start, end }) => shown.toString('latin1', start, end))).toEqual(secrets);
});
