import { expect, test } from '@jest/globals';
import { ChannelBoundClient } from '../src/channel-bound-client.ts';
import { parsePostgresUrl } from '../src/postgres-url.ts';

test.each([
  [
    'postgres://ada:a#b?c+d%40e%zz@db/shop',
    [{ user: 'ada', password: 'a#b?c+d@e%zz', host: 'db', port: 5432, database: 'shop' }],
  ],
  ['postgres://ada@corp:p@ss@db/shop', [{ user: 'ada@corp', password: 'p@ss', host: 'db' }]],
  [
    'postgresql://a:1,[::1]:2,c/shop',
    [
      { host: 'a', port: 1 },
      { host: '::1', port: 2 },
      { host: 'c', port: 5432 },
    ],
  ],
  [
    'postgres://?host=a,b&port=7&dbname=shop&user=ada@corp',
    [
      { host: 'a', user: 'ada@corp' },
      { port: 7, database: 'shop' },
    ],
  ],
  ['postgres://%2Frun%2Fdb/shop?sslmode=require', [{ host: '/run/db', ssl: false }]],
  ['postgres://db?hostaddr=192.0.2.1&connect_timeout=20', [{ host: '192.0.2.1', connectionTimeoutMillis: 20_000 }]],
  ['postgres://db/shop?options=-c+search_path%3Djobs', [{ options: '-c search_path=jobs' }]],
  [
    'postgres://db?hostaddr=192.0.2.1&ssl_min_protocol_version=TLSv1.3',
    [{ ssl: { servername: 'db', minVersion: 'TLSv1.3' } }],
  ],
  ['postgres://%2Frun%2Fdb/shop?sslnegotiation=direct', [{ ssl: false, sslnegotiation: 'postgres' }]],
  ['postgres:///shop', [{ host: 'inherited' }]],
])('parsePostgresUrl() reads %s', (url, servers) => {
  expect(parsePostgresUrl(url, { PGHOST: 'inherited' }).servers.map(([first]) => first)).toMatchObject(servers);
});

test.each(
  [
    ['', 'verified'],
    ['host=localhost', 'unverified plain'],
    ['hostaddr=127.0.0.1', 'unverified plain'],
    ['host=localhost&hostaddr=192.0.2.1', 'verified'],
    ['sslmode=prefer', 'unverified plain'],
    ['sslmode=prefer&channel_binding=require', 'unverified'],
    ['sslmode=disable', 'plain'],
    ['sslmode=allow', 'plain unverified'],
    ['sslmode=require', 'unverified'],
    [`sslmode=require&sslrootcert=${new URL(import.meta.url).pathname}`, 'verified'],
    ['sslmode=verify-ca', 'verified'],
    ['sslrootcert=system', 'verified'],
    ['ssl=true', 'verified'],
  ].map(([query, expected]) => ({ query, expected })),
)('parsePostgresUrl() chooses the transports "$expected" ($#)', ({ query, expected }) => {
  const [transports = []] = parsePostgresUrl(`postgres://db/shop?${query}`, {}).servers;
  const names = transports.map(({ ssl }) =>
    typeof ssl === 'object' ? `${ssl.rejectUnauthorized ? '' : 'un'}verified` : 'plain',
  );
  expect(names.join(' ')).toBe(expected);
});

test('parsePostgresUrl() reports unknown parameters, and rejects invalid values without quoting the password', () => {
  expect(parsePostgresUrl('postgres://db/shop?ssl_mode=require', {}).ignored).toEqual(['ssl_mode']);
  for (const rest of [
    '/2@db/shop',
    '@db/shop?sslmode=on',
    '@db/shop?sslrootcert=/missing',
    '@db/shop?channel_binding=on',
    '@db/shop?channel_binding=require&sslmode=disable',
    '@db/shop?sslnegotiation=direct&sslmode=prefer',
    '@db/shop?sslnegotiation=yes',
    '@db/shop?ssl_min_protocol_version=1.3',
    '@db/shop?connect_timeout=10s',
    '@/shop?host=a,b,c&port=1,2',
    '@a,b/shop?hostaddr=192.0.2.1',
    '@db/shop?require_auth=scram-sha-256',
    '@db/shop?gssencmode=require',
    '@db/shop?sslcrldir=/etc/crl',
  ])
    expect(() => parsePostgresUrl(`postgres://ada:hunter${rest}`, {})).toThrow(/^Cannot use(?!.*hunter)/);
});

test("parsePostgresUrl() reads libpq's variables, which the URL overrides", () => {
  const read = (url: string, env: NodeJS.ProcessEnv) => parsePostgresUrl(url, env).servers[0]?.[0];
  expect(read('postgres://db', { PGCHANNELBINDING: 'require', PGDATABASE: 'shop' })).toMatchObject({
    Client: ChannelBoundClient,
    database: 'shop',
  });
  expect(read('postgres://db?ssl=true', { PGSSLMODE: 'disable' })?.ssl).toMatchObject({ rejectUnauthorized: true });
  expect(() => read('postgres://db/shop', { PGREQUIREAUTH: 'scram-sha-256' })).toThrow('PGREQUIREAUTH');
  expect(() => read('postgres://', { PGSERVICE: 'shop' })).toThrow('PGSERVICE');
  expect(read('postgres://db/shop?gssencmode=disable', { PGSERVICE: 'other' })?.host).toBe('db');
});

test.each([
  ['db', false, []],
  ['a,b', true, []],
  ['db?target_session_attrs=read-write', true, []],
  ['a,b?target_session_attrs=standby', true, ['target_session_attrs']],
])('parsePostgresUrl() decides whether %s must be a primary', (rest, needsPrimary, ignored) => {
  expect(parsePostgresUrl(`postgres://${rest}`, {})).toMatchObject({ needsPrimary, ignored });
});
