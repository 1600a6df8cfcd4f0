import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync, inflateRawSync, zstdDecompressSync } from 'node:zlib';
import { expect, jest, test } from '@jest/globals';
import { connect, type Reeve } from '@reeve/sdk';
import { atTestEnd, eventually, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve as command } from '../fleet.ts';
import { run, Site, succeed } from './site.ts';

jest.setTimeout(180_000);

const HANDLERS = fileURLToPath(new URL('../fixtures/encrypted-handlers.mjs', import.meta.url));
const SECRET = 'xyzzyplugh';
/** Goes through a plain task, to show that the search reads every kind of file. */
const CONTROL = 'frobozzquux';

function tryEach(bytes: Buffer, decoders: readonly ((bytes: Buffer) => Buffer)[]): Buffer[] {
  return decoders.flatMap((decode) => {
    try {
      return [decode(bytes)];
    } catch {
      return [];
    }
  });
}

/** Also looks into compressed files, and into base64 that may be compressed in turn. */
function contains(bytes: Buffer, text: string): boolean {
  return [bytes, ...tryEach(bytes, [gunzipSync, zstdDecompressSync])].some((plain) => {
    const encoded = plain.toString('latin1').match(/[A-Za-z0-9+/]{16,}/g) ?? [];
    const decoded = encoded.map((part) => Buffer.from(part, 'base64'));
    return [plain, ...decoded, ...decoded.flatMap((part) => tryEach(part, [inflateRawSync]))].some((part) =>
      part.includes(text),
    );
  });
}

function search(directory: string, text: string): readonly string[] {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map(({ parentPath, name }) => join(parentPath, name));
  return paths.filter((path) => contains(readFileSync(path), text)).map((path) => relative(directory, path));
}

/** Uses every kind of value, with small and large ones. */
async function runApplication(reeve: Reeve, whileWaiting: () => Promise<void>) {
  const [card, filler] = [SECRET, randomBytes(150_000).toString('hex') + SECRET];
  const [paid, refused] = [
    await reeve.submit('order', { card, filler, isFirst: true }),
    await reeve.submit('order', { card }),
  ];
  const declined = await reeve.submit('decline', { card, filler }, { retries: 1, backoff: 1 });
  const steps = {
    each: { task: { handler: 'echo' }, each: [card, { $from: 'input.card' }] },
    wait: { signal: 'go' },
    fail: { task: { handler: 'decline', payload: { card } }, after: ['each', 'wait'] },
  } as const;
  const workflow = await reeve.workflows.submit('flow', { steps }, { card, filler });
  await workflow.sendSignal('go', card);
  await reeve.schedules.put('yearly', { cron: '0 0 1 1 *', task: { handler: 'echo', payload: card } });
  const scheduled = await eventually(() => reeve.schedules.run('yearly').catch(() => undefined), { what: 'a run' });
  await reeve.submit('echo', { card, filler }, { delay: '1h', unique: 'later' });
  for (const task of [paid, refused])
    await eventually(async () => (await task.describe()).waits, { what: 'the wait', deadlineMs: 60_000 });
  await whileWaiting();
  await paid.sendSignal('pay', { card, filler });
  await refused.sendSignal('pay', { card, fails: true });

  expect(await paid.result()).toEqual({
    card,
    filler,
    failure: expect.stringContaining(`declined ${card}`),
    paid: card,
  });
  const chunks = (await Array.fromAsync(paid.stream('notes'))).flatMap((event) =>
    event.type === 'chunk' ? [event.value] : [],
  );
  expect(chunks).toEqual([card, card.repeat(5_000)]);
  expect(await reeve.task(scheduled.taskId).result()).toBe(card);
  for (const task of [refused, declined, workflow]) await expect(task.result()).rejects.toThrow(card);
  await declined.retry();
  expect(await declined.finished()).toMatchObject({
    error: { stack: expect.stringContaining(card), cause: { errors: [{ message: card }] } },
  });
  return { paid, declined };
}

test('no file of a cluster, of its backup or of its logs has the plaintext of an encrypted application', async () => {
  const [keyFile, backups] = [join(temporaryDirectory(), 'keys.json'), join(temporaryDirectory(), 'backups')];
  await succeed(['encryption', 'add-key', 'acme', '--file', keyFile]);
  expect(statSync(keyFile).mode & 0o777).toBe(0o600);
  expect((await run(['encryption', 'add-key', 'acme', '--file', keyFile])).code).toBe(2);
  const site = await new Site().start('history');
  const env = { ...site.env, REEVE_ENCRYPTION_KEY_FILE: keyFile };
  const worker = new TestProcess(command('worker', '--handlers', HANDLERS, '--log-level', 'debug'), { env });
  const reeve = await connect({ connect: site.env.REEVE_CONNECT, encryption: { keyFile, keyId: 'acme' } });
  atTestEnd(() => reeve.close());
  const { paid, declined } = await runApplication(reeve, async () => {
    const checks = await Promise.all([env, site.env].map((own) => run(['check-release', HANDLERS], own)));
    expect(checks.map(({ json }) => json[0])).toMatchObject([
      { outcome: 'passed', tasks: 2 },
      { outcome: 'incomplete', unchecked: 2 },
    ]);
  });
  const plain = await site.connect();
  await (await plain.submit('echo', { card: CONTROL, filler: CONTROL.repeat(30_000) })).result();
  await (await plain.submit('decline', { card: CONTROL })).finished();
  await site.archived(12);
  await site.succeed('backup', '--to', backups);

  expect(await succeed(['tasks', 'get', paid.taskId, '--payload'], env)).toMatchObject({ card: SECRET });
  expect(JSON.stringify((await run(['tasks', 'logs', declined.taskId], env)).json)).toContain(`declining ${SECRET}`);
  // Without the key, as after its deletion.
  const shown = await Promise.all(['get', 'logs'].map((verb) => site.run('tasks', verb, declined.taskId)));
  for (const { json } of shown) expect(JSON.stringify(json)).toContain('[encrypted with key acme]');
  expect(await site.run('tasks', 'get', paid.taskId, '--payload')).toMatchObject({ code: 5 });
  const rotated = await connect({
    connect: site.env.REEVE_CONNECT,
    encryption: { keys: { next: randomBytes(32) }, keyId: 'next' },
  });
  atTestEnd(() => rotated.close());
  await rotated.submit('echo', null, { unique: 'later', signal: { name: 'go', payload: SECRET } });
  expect((await site.run('encryption', 'usage')).json).toEqual([
    { keyId: null, unfinished: 0, finished: 2, archived: 0, schedules: 0 },
    { keyId: 'acme', unfinished: 1, finished: 10, archived: 0, schedules: 1 },
    { keyId: 'next', unfinished: 1, finished: 0, archived: 0, schedules: 0 },
  ]);
  for (const [own, text] of [
    [env, `declined ${SECRET}`],
    [site.env, '[encrypted with key acme]'],
  ] as const) {
    const listed = JSON.stringify((await run(['tasks', 'list', '--handler', 'decline'], own)).json);
    const logs = new TestProcess(command('tasks', 'logs', declined.taskId), { env: own });
    await logs.exited;
    for (const output of [listed, logs.stderr]) {
      expect(output).toContain(text);
      expect(output).not.toContain('[reeve:encrypted');
    }
  }
  expect(await site.run('schedules', 'run', 'yearly', '--wait')).toMatchObject({
    code: 0,
    json: [{ taskId: expect.any(String), status: { outcome: 'succeeded', result: { key: 'acme' } } }],
  });

  await worker.stop();
  await site.lose();
  expect([...search(site.directory, SECRET), ...search(backups, SECRET)]).toEqual([]);
  expect(worker.stdout + worker.stderr).not.toContain(SECRET);
  expect(worker.stdout + worker.stderr).toContain(CONTROL);
  const found = search(site.directory, CONTROL).join('\n');
  for (const place of [/log\.[0-9a-f]+/, /history.*\.(db|sqlite)/, /history.*blobs/]) expect(found).toMatch(place);
  expect(search(backups, CONTROL).length).toBeGreaterThanOrEqual(2);
});
