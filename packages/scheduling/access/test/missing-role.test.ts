import { expect, test } from '@jest/globals';
import { missingRole } from '@reeve/access';
import { ClientError } from '@reeve/client';

/** The denied operation below `/reeve`, the roles in the message, and the suggested command. */
const REFUSALS: readonly (readonly [op: string, path: string, roles: string, command: string])[] = [
  ['getData', '/access', 'viewer', 'reeve -n default access grant viewer'],
  ['getData', '/notify/secret', 'operator', 'reeve -n default access grant operator'],
  ['multi create', '/tasks/00/t1', 'master or submitter', 'reeve -n default access grant submitter'],
  ['create', '/masters/m1', 'master', 'reeve -n default access grant master'],
  ['create', '/locks/nightly', 'worker or submitter', 'reeve -n default access grant submitter'],
  // Masters maintain these, but users who edit them need the operator role.
  ['multi setData', '/schedules/00/nightly', 'operator', 'reeve -n default access grant operator'],
  ['multi setData', '/ticks/00/nightly', 'operator', 'reeve -n default access grant operator'],
  ['multi delete', '/hosts/h1', 'operator', 'reeve -n default access grant operator'],
  ['multi delete', '/tasks/00/t1', 'operator', 'reeve -n default access grant operator'],
  ['multi delete', '/steps/00/t1/0', 'operator', 'reeve -n default access grant operator'],
  // Only masters create folders, but their contents do not require that role.
  ['create', '/namespaces', 'operator', 'reeve -n default access grant operator'],
  ['create', '/notify', 'operator', 'reeve -n default access grant operator'],
  ['create', '/queues', 'worker or submitter', 'reeve -n default access grant submitter'],
  ['create', '/batches', 'master', 'reeve -n default access grant master'],
  // Each namespace has its own roles.
  ['multi create', '/namespaces/images', 'operator', 'reeve -n default access grant operator'],
  ['getData', '/namespaces/images', 'viewer', 'reeve -n images access grant viewer'],
  ['create', '/namespaces/images/tasks/00/t1', 'master or submitter', 'reeve -n images access grant submitter'],
];

test.each(REFUSALS)('a denied %s of %s names the role %s and suggests "%s"', (op, path, roles, command) => {
  const error = new ClientError({ code: 'no_auth', op, path: `/reeve${path}`, outcome: 'failed' }, 'refused');
  expect(missingRole(error, '/reeve')).toEqual({
    message: `This requires the ${roles} role.`,
    advice: expect.stringContaining(`${command} IDENTITY`),
  });
});

test('the error for a process without any role names the role that it needs', () => {
  const error = new ClientError(
    { code: 'no_auth', op: 'getData', path: '/reeve/access', outcome: 'failed' },
    'refused',
  );
  expect(missingRole(error, '/reeve', 'worker')).toMatchObject({ message: 'This requires the worker role.' });
});

test('ignores denials outside the root, and other errors', () => {
  const refusal = (code: 'no_auth' | 'no_node', path: string) =>
    new ClientError({ code, op: 'getData', path, outcome: 'failed' }, 'refused');
  expect(missingRole(refusal('no_auth', '/reeves'), '/reeve')).toBeUndefined();
  expect(missingRole(refusal('no_node', '/reeve/access'), '/reeve')).toBeUndefined();
});
