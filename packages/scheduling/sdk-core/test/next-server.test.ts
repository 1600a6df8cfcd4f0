import { EventEmitter } from 'node:events';
import { expect, jest, test } from '@jest/globals';
import { CodedError, deferred } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { shareSession } from '../src/connection/shared-sessions.ts';
import { NextShutdown } from '../src/nextjs/next-server.ts';
import { ReeveError } from '../src/reeve-error.ts';

test('NextShutdown calls the listeners of Next.js once, after the drains and the end of the streams', async () => {
  const [emitter, drain, closed] = [new EventEmitter(), deferred(), deferred()];
  const order: string[] = [];
  emitter.on('SIGTERM', (signal) => {
    order.push(signal);
    closed.resolve();
  });
  const shutdown = new NextShutdown(emitter);
  shutdown.closing.addEventListener('abort', () => order.push('closing'));
  emitter.prependOnceListener('SIGTERM', () => shutdown.waitFor(drain.promise));
  emitter.emit('SIGTERM');
  emitter.emit('SIGTERM');
  await new Promise(setImmediate);
  order.push('drained');
  drain.resolve();
  await closed.promise;
  expect([order, emitter.listenerCount('SIGINT')]).toEqual([['drained', 'closing', 'SIGTERM'], 0]);
});

test('shareSession() opens one session for equal settings, renews it once, and closes it after the last user', async () => {
  const clients: { state: string; close(): void }[] = [];
  const open = jest.fn(async () => {
    const client = { state: 'connected', close: () => Object.assign(client, { state: 'closed' }) };
    clients.push(client);
    return client as unknown as Coordination;
  });
  open.mockRejectedValueOnce(new RangeError('down'));
  await expect(shareSession({ root: 'a' }, open).open()).rejects.toThrow('down');
  const users = ['a', 'a', 'b'].map((root) => shareSession({ root }, open));
  const openAll = () => Promise.all(users.map((user) => user.open()));
  Object.assign((await openAll())[0] ?? {}, { state: 'expired' });
  await openAll();
  const states: string[] = [];
  for (const at of [0, 0, 1, 2]) {
    await users[at]?.release();
    states.push(clients.map(({ state }) => state).join());
  }
  expect(states).toEqual([
    'expired,connected,connected',
    'expired,connected,connected',
    'expired,connected,closed',
    'expired,closed,closed',
  ]);
});

test('instanceof ReeveError accepts the errors of another copy of the package', () => {
  class Narrower extends ReeveError {}
  const foreign = { [Symbol.for('reeve.error')]: true };
  const values = [foreign, new Narrower({ code: 'closed' }, ''), new CodedError({ code: 'closed' }, ''), null];
  expect(values.map((value) => value instanceof ReeveError)).toEqual([true, true, false, false]);
  expect(values.map((value) => value instanceof Narrower)).toEqual([false, true, false, false]);
});
