import { expect, test } from '@jest/globals';
import { Chroot } from '../src/chroot.ts';

test.each([
  ['', '/', '/'],
  ['', '/a', '/a'],
  ['/app', '/', '/app'],
  ['/app', '/a', '/app/a'],
  ['/app', '/app', '/app/app'],
])('with chroot %j, client path %s maps to server path %s', (prefix, client, server) => {
  const chroot = new Chroot(prefix);
  expect(chroot.toServer(client)).toBe(server);
  expect(chroot.toClient(server)).toBe(client);
});

test('toClient() leaves a path outside the chroot unchanged', () => {
  expect(new Chroot('/app').toClient('/apple')).toBe('/apple');
  expect(new Chroot('/app').toClient('/other')).toBe('/other');
});
