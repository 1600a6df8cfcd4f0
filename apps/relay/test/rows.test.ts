import { describe, expect, test } from '@jest/globals';
import { handler, newTaskId } from '@reeve/sdk';
import { outboxRow, signalRow } from '@reeve/sdk-core/outbox';
import { describeError } from '../src/page.ts';
import { parseRow, type TaskRow } from '../src/parse-row.ts';
import { parseMysqlUrl } from '../src/sql/mysql-url.ts';
import { formatSchema } from '../src/sql/schema.ts';

const ID = newTaskId();

const parse = ({ id = ID as string, request = '', ageMs = 0, commands = false }) =>
  parseRow({ seq: 1, id, request, bytes: request.length, ageMs }, { commands });

function readError(row: Parameters<typeof parse>[0]): string {
  try {
    return `accepted ${parse(row).kind}`;
  } catch (error) {
    return describeError(error);
  }
}

describe('outboxRow()', () => {
  test('writes ASCII that the relay reads back, with the defaults of the handler', async () => {
    const greet = handler({ name: 'greet', defaults: { queue: 'mail', retries: 2 }, run: (text: string) => text });
    const row = await outboxRow(greet, '😀\u0000é', { retries: 4, delay: '1h' });
    expect(row.request).toMatch(/^[ -~]+$/);
    const { taskId, spec } = (parse({ ...row, ageMs: 600_000 }) as TaskRow).task;
    expect(taskId).toBe(row.id);
    expect(spec).toMatchObject({ queue: 'mail', retry: { attemptsMax: 5 }, work: { payload: '😀\u0000é' } });
    expect(spec.notBefore - spec.submittedAt).toBe(3_000_000);
  });

  test('writes encrypted rows that a relay without keys reads', async () => {
    const encryption = { keys: { a: new Uint8Array(32) }, keyId: 'a' };
    const payload = { $reeve: 'encrypted', key: 'a' };
    const { spec } = (parse(await outboxRow('greet', 'x'.repeat(500), { encryption })) as TaskRow).task;
    expect(spec).toMatchObject({ encryptionKeyId: 'a', work: { payload } });
    expect(parse(await signalRow(ID, 'go', 1, { encryption }))).toMatchObject({ payload });
  });

  test.each([
    { retries: -1 },
    { queue: 'a b' },
    { unique: 'é'.repeat(257) },
    { signal: { name: 'go' } },
    { id: 'order-1' },
  ])('rejects the options %j', (options) =>
    expect(outboxRow('greet', null, options)).rejects.toMatchObject({ code: 'invalid_task' }),
  );
});

describe('signalRow()', () => {
  test('gives the signal the id of its row', async () => {
    const row = await signalRow(ID, 'approve', { ok: true }, { by: 'ann' });
    expect(parse(row)).toMatchObject({
      target: ID,
      name: 'approve',
      payload: { ok: true },
      options: { id: row.id, by: 'ann' },
    });
  });

  test('rejects an invalid name or payload', async () => {
    await expect(signalRow(ID, 'a b')).rejects.toMatchObject({ code: 'invalid_argument' });
    await expect(signalRow(ID, 'go', () => {})).rejects.toMatchObject({ code: 'invalid_argument' });
  });
});

describe('parseRow()', () => {
  test('accepts an uppercase id, a BOM and null fields', () => {
    const row = parse({ id: ID.toUpperCase(), request: '\ufeff{"handler":"a","queue":null}\r\n' }) as TaskRow;
    expect(row.task).toMatchObject({ taskId: ID, spec: { queue: 'default' } });
  });

  test.each([
    ['[]', 'must be a JSON object'],
    ['{}', 'exactly one of'],
    ['{"v":2,"handler":"a"}', 'version 1'],
    ['{"handler":"a","payload":9007199254740993}', 'put it in quotes'],
    ['{"handler":"a","attempts":3}', 'Use "retries"'],
    [`{"handler":"a","id":"${newTaskId()}"}`, 'differs'],
    [`{"task":"${ID}"}`, '"signal" must be an object'],
    ['{"shell":"true"}', '--commands'],
    ['{"argv":["true"],"shards":2}', '--commands'],
    ['{"handler":"workflow:a","payload":{"workflow":{}}}', '--commands'],
  ])('refuses %s', (request, reason) => expect(readError({ request })).toContain(reason));

  test('accepts a command if the relay allows it', () => {
    expect(readError({ request: '{"shell":"true"}', commands: true })).toBe('accepted task');
  });
});

describe('parseMysqlUrl()', () => {
  test('decodes the password, and reads the TLS mode', () => {
    const { config, ignored } = parseMysqlUrl('mysql://app:a%2Fb%@db:3307/shop?ssl-mode=VERIFY_IDENTITY&pool=1');
    expect(config).toMatchObject({
      password: 'a/b%',
      port: 3307,
      ssl: { rejectUnauthorized: true, verifyIdentity: true },
    });
    expect(ignored).toEqual(['pool']);
  });

  test.each([
    ['db/shop', { rejectUnauthorized: true, verifyIdentity: true }],
    ['db/shop?ssl-mode=REQUIRED', { rejectUnauthorized: false, verifyIdentity: false }],
    ['db/shop?ssl-mode=DISABLED', undefined],
    ['db/shop?socket=/run/mysql.sock', undefined],
    ['127.0.0.1/shop', undefined],
  ])('verifies a server beyond loopback unless told otherwise: %s', (rest, ssl) =>
    expect(parseMysqlUrl(`mysql://app@${rest}`).config.ssl).toEqual(ssl),
  );

  test.each([
    'mysql://app:secret@192.0.2.1/shop',
    'mysql://app:1/secret@db/shop',
    'mysql://app:1#secret@db/shop',
    'mysql://app:secret@db/shop?sslaccept=strict',
  ])('refuses %s without quoting it', (url) =>
    expect(() => parseMysqlUrl(url)).toThrow(/^(?!.*secret)Cannot use the MySQL URL/),
  );
});

test('formatSchema() refuses a table name that is not an identifier', () => {
  expect(() => formatSchema('postgres', 'my table')).toThrow('Invalid table name');
});
