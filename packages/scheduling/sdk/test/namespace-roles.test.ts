import { createHash } from 'node:crypto';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { AccessStore } from '@reeve/access';
import { messageOf } from '@reeve/base';
import { type Client, connect as openClient } from '@reeve/client';
import { getSession } from '@reeve/sdk-core/connection/session-access';
import { addPlainFolders, initialise, NamespaceStore } from '@reeve/task-store';
import { HistoryLayout, Layout } from '@reeve/tasks';
import { atTestEnd } from '@reeve/testkit';
import { Stage } from './stage.ts';

jest.setTimeout(120_000);

const auth = [{ scheme: 'digest', auth: Buffer.from('root:secret') }];
const identityOf = (user: string) => `digest:${user}:${createHash('sha1').update(`${user}:secret`).digest('base64')}`;

let stage: Stage;
let operator: Client;

beforeAll(async () => {
  stage = await Stage.open();
  operator = await openClient({ servers: `127.0.0.1:${stage.port}`, auth });
  atTestEnd(() => operator.close());
});

/** Sets up a cluster with roles. Without `masters`, its masters run as operators. */
async function closeCluster(root: string, masters = 0) {
  await initialise(operator, new Layout(root));
  const history = new HistoryLayout(root);
  await addPlainFolders(operator, [`${root}/history`, history.erasures]);
  const access = new AccessStore(operator, root);
  const master = Array.from({ length: masters }, (_, at) => identityOf(`master-${at}`));
  await access.assign({ operator: [identityOf('root')], ...(masters > 0 && { master }) });
  await access.apply();
  return stage.reeve({ root, auth });
}

async function countOpen(root: string) {
  return (await new AccessStore(operator, root).openness(100_000)).open;
}

/** Connects with a session whose multis fail after the first `multisMax`, as if the caller had been killed. */
async function connectDoomed(root: string, multisMax: number) {
  const reeve = await stage.reeve({ root, auth });
  const { connection } = getSession(reeve);
  const run = connection.run.bind(connection);
  let multis = 0;
  const doom = <Session extends object>(client: Session) =>
    new Proxy(client, {
      get(target, name) {
        if (name === 'multi' && ++multis > multisMax) return () => Promise.reject(new Error('killed'));
        const member: unknown = Reflect.get(target, name, target);
        return typeof member === 'function' ? member.bind(target) : member;
      },
    });
  jest
    .spyOn(connection, 'run')
    .mockImplementation((work, options) => run((client, ...rest) => work(doom(client), ...rest), options));
  return reeve;
}

describe('a namespace under roles', () => {
  test('is closed, and unknown until its creation is complete', async () => {
    const root = '/interrupted';
    // With three masters, the folders and their ACLs need several requests.
    const reeve = await closeCluster(root, 3);
    const inherited = await new AccessStore(operator, root).read();
    let interruptions = 0;
    for (let multisMax = 1; ; multisMax += 1) {
      const name = `after-${multisMax}`;
      const path = `${root}/namespaces/${name}`;
      const failure = await (await connectDoomed(root, multisMax)).namespaces
        .create(name)
        .then(() => undefined, messageOf);
      if (failure === undefined) break;
      interruptions += 1;
      expect(failure).toContain('killed');
      expect(await countOpen(path)).toBe(0);
      await expect(stage.reeve({ root, auth, namespace: name })).rejects.toMatchObject({ code: 'namespace_unknown' });

      expect(await reeve.namespaces.create(name)).toMatchObject({ result: 'created' });
      expect(await new AccessStore(operator, path).read()).toEqual(inherited);
      expect(await new AccessStore(operator, path).apply()).toMatchObject({ changed: 0 });
      expect((await new NamespaceStore(operator, root).read(name))?.record).toEqual({ phase: 'in_use' });
      await (await stage.reeve({ root, auth, namespace: name })).submit('resize');
    }
    expect(interruptions).toBeGreaterThan(2);
  });

  test('does not inherit a role that was revoked after an interrupted creation', async () => {
    const reeve = await closeCluster('/revoked', 2);
    const access = new AccessStore(operator, '/revoked');
    const copy = new AccessStore(operator, '/revoked/namespaces/images');
    // The root, two folders of schedules, those of fleets and three checks of identities come before the roles.
    await expect((await connectDoomed('/revoked', 7)).namespaces.create('images')).rejects.toThrow('killed');
    expect(await copy.read()).toEqual(await access.read());
    const remaining = await access.revoke('master', [identityOf('master-0')]);
    await reeve.namespaces.create('images');
    expect(await copy.read()).toEqual(remaining);
    expect(await copy.apply()).toMatchObject({ changed: 0 });
  });

  test('is created by exactly one of two concurrent calls', async () => {
    const callers = [await closeCluster('/twice'), await stage.reeve({ root: '/twice', auth })];
    const reports = await Promise.all(callers.map(({ namespaces }) => namespaces.create('images')));
    expect(reports.map(({ result }) => result).toSorted()).toEqual(['created', 'unchanged']);
    expect(await countOpen('/twice/namespaces/images')).toBe(0);
  });

  test('is closed by create() if an earlier release has left it open', async () => {
    const reeve = await closeCluster('/earlier');
    await new NamespaceStore(operator, '/earlier').create('half');
    await operator.setData('/earlier/namespaces/half', Buffer.from('{"v":1,"phase":"in_use","roles":"to_inherit"}'));
    await reeve.namespaces.create('half');
    expect(await countOpen('/earlier/namespaces/half')).toBe(0);
  });

  test('stays closed if a late submit cancels its deletion', async () => {
    const reeve = await closeCluster('/late');
    await reeve.namespaces.create('images');
    await (await stage.reeve({ root: '/late', auth, namespace: 'images' })).submit('resize');
    const images = new Layout('/late/namespaces/images');
    await operator.setData(images.root, Buffer.from('{"v":1,"phase":"deleting"}'));
    // The task's bucket is random, and may be the first that the deletion tries.
    for (const bucket of ['00', 'ff']) await operator.delete(`${images.tasks}/${bucket}`).catch(() => {});
    await expect(reeve.namespaces.delete('images', { confirm: 'images' })).rejects.toMatchObject({
      code: 'namespace_busy',
    });
    expect(await countOpen(images.root)).toBe(0);
  });

  test('leaves no open znode in the default namespace when it creates and deletes another', async () => {
    await (await closeCluster('/foreign')).namespaces.create('images');
    const images = await stage.reeve({ root: '/foreign', auth, namespace: 'images' });
    await images.namespaces.create('audio');
    await images.namespaces.delete('audio', { confirm: 'audio' });
    expect(await operator.getChildren(new HistoryLayout('/foreign').erasures)).toHaveLength(1);
    expect(await countOpen('/foreign')).toBe(0);
  });
});
