import { expect, test } from '@jest/globals';
import { ClientError, type Coordination } from '@reeve/client';
import { ProtectedZnode } from '../src/contenders/protected-znode.ts';

const refusal = (code: 'no_node' | 'no_auth') => new ClientError({ code, outcome: 'failed' }, code);

/** A fake server that, like ZooKeeper, checks the parent's ACL before checking whether the znode exists. */
function service(there: readonly string[], closed: readonly string[]) {
  const znodes = new Set(['', ...there]);
  const create = async (path: string, _data: unknown, { mode = 'persistent' } = {}) => {
    const parent = path.slice(0, path.lastIndexOf('/'));
    if (!znodes.has(parent)) throw refusal('no_node');
    if (closed.includes(parent)) throw refusal('no_auth');
    const created = mode === 'ephemeral_sequential' ? `${path}0000000000` : path;
    znodes.add(created);
    return created;
  };
  return { znodes, client: { create } as unknown as Coordination };
}

const data = Buffer.alloc(0);

test('create() works without create permission on existing ancestors', async () => {
  const { client } = service(['/team', '/team/locks'], ['', '/team']);
  const own = new ProtectedZnode(client, { path: '/team/locks/x', name: 'lock-', data });
  await own.create(new AbortController().signal);
  expect(own.path).toMatch(/^\/team\/locks\/x\/_c_.*-lock-0000000000$/);
});

test('create() creates all missing ancestors', async () => {
  const { client, znodes } = service([], []);
  await new ProtectedZnode(client, { path: '/team/locks/x', name: 'lock-', data }).create(new AbortController().signal);
  expect([...znodes]).toEqual(['', '/team', '/team/locks', '/team/locks/x', expect.stringContaining('lock-')]);
});
