import { expect, test } from '@jest/globals';
import { type Caller, hasRight, narrowTo, restrictFilter } from '../../src/auth/caller.ts';
import { findClientAddress } from '../../src/auth/client-address.ts';
import { ProxyLogin } from '../../src/auth/proxy-login.ts';
import { GrantList } from '../../src/auth/users/grant-list.ts';
import { parseGrant } from '../../src/auth/users/grants.ts';
import type { User } from '../../src/auth/users/user.ts';
import { Networks } from '../../src/http/networks.ts';

const DN = 'CN=On Call,OU=Groups,DC=example,DC=com';
const listOf = (...grants: string[]) => new GrantList(grants.map(parseGrant), 'prod');
const userWith = (fields: Partial<User>): User => ({ via: 'oidc', subject: 'id-1', groups: [], ...fields });

test.each<[string, object]>([
  ['group:on-call=operate,read', { kind: 'group', name: 'on-call', may: ['read', 'operate'] }],
  [`group:${DN}=read`, { name: DN }],
  ['group:/staff/on call=read', { name: '/staff/on call' }],
  ['group:org:team=read', { name: 'org:team' }],
  ['group:Bu\u0308ro=read', { name: 'Büro' }],
  ['\uFEFF \'Group: "Site Reliability" = Read, OPERATE\'\r', { name: 'Site Reliability', may: ['read', 'operate'] }],
  ['email:Ada@Example.com=admin', { kind: 'email', name: 'ada@example.com' }],
  ['user:auth0|17=read', { kind: 'user', name: 'auth0|17' }],
  ['group:a=read queues:b,C namespaces:d', { may: ['read'], queues: ['b', 'C'], namespaces: ['d'] }],
  ['group:a=read;namespace:d, queue:b queue:c', { may: ['read'], queues: ['b', 'c'], namespaces: ['d'] }],
])('parseGrant() reads %j', (text, wanted) => {
  expect(parseGrant(text)).toMatchObject(wanted);
});

test.each([
  ['on-call=read', 'expected group:NAME=RIGHTS'],
  ['group:on-call', 'expected group:NAME=RIGHTS'],
  ['group:=read', 'the name is empty'],
  ['group:a=', 'it has no right'],
  ['group:a=payload', 'did you mean "payloads"'],
  [`group:${DN}`, '"com" is not a right'],
  ['group:a=read queues=b', 'with a colon'],
  ['group:a=read queues:', '"queues:" needs names'],
  ['group:a=read queues:b*', '"queues:" needs names'],
  ['group:a=admin queues:b', 'a grant of its own'],
  ['group:a=read,group:b=operate', 'separately'],
  ['group:*=read', 'wildcard'],
  ['email:*=read', 'one address'],
  ['email:a@x.com,b@x.com=read', 'one address'],
])('parseGrant() rejects %j', (text, reason) => {
  expect(() => parseGrant(text)).toThrow(reason);
});

test.each<[string, Partial<User>, boolean]>([
  ['group:ops', { groups: ['dev', 'ops'] }, true],
  ['group:ops', { groups: ['Ops', '/ops', 'ops2'] }, false],
  ['email:ada@example.com', { email: 'ADA@example.com' }, true],
  ['email:ada@example.com', { label: 'ada@example.com', subject: 'ada@example.com' }, false],
  ['email:kim@example.com', { email: '\u212Aim@example.com' }, false],
  ['email:*@example.com', { email: 'ada@example.com' }, true],
  ['email:*@example.com', { email: 'ada@sub.example.com' }, false],
  ['email:*@example.com', { email: 'ada@example.com.test' }, false],
  ['user:id-1', {}, true],
  ['user:ada', { label: 'ada' }, false],
])('the grantee %s and the user %j match: %s', (grantee, fields, isMatch) => {
  expect(listOf(`${grantee}=read`).findRights(userWith(fields))).toEqual(isMatch ? { read: 'all' } : {});
});

test('grants combine per right and queue, and only in their namespaces', () => {
  const grants = listOf(
    'group:a=read',
    'group:a=operate queues:billing namespaces:prod',
    'group:a=operate,payloads queues:mail',
    'group:a=admin namespaces:test',
  );
  const caller: Caller = { kind: 'user', id: 'a', name: 'a', rights: grants.findRights(userWith({ groups: ['a'] })) };
  expect(caller.rights).toEqual({ read: 'all', payloads: ['mail'], operate: ['billing', 'mail'] });
  const [reading, operating] = [narrowTo(caller, 'read'), narrowTo(caller, 'operate')];
  expect([reading.queues, operating.queues]).toEqual([undefined, ['billing', 'mail']]);
  expect([hasRight(reading, 'payloads'), hasRight(operating, 'payloads')]).toEqual([false, false]);
  expect([hasRight(reading, 'payloads', 'mail'), hasRight(reading, 'payloads', 'billing')]).toEqual([true, false]);
  expect(restrictFilter(operating, { text: ['card'] })).toEqual({ text: ['card'], queue: ['mail'] });
  expect(() => narrowTo(caller, 'admin')).toThrow(expect.objectContaining({ code: 'not_allowed' }));
});

test('explain() names near misses, and only the gaps that a grant depends on', () => {
  const user = userWith({ groups: ['/staff/On Call', DN, 'sales'], gaps: ['groups_overflow', 'email_unverified'] });
  expect(listOf('group:on call=read').explain(user)).toEqual([
    expect.stringContaining('Entra'),
    expect.stringContaining('"/staff/On Call"'),
    expect.stringContaining(DN),
  ]);
});

test.each<[string, string | undefined, string[]]>([
  ['dev,on call', undefined, ['on call']],
  ['dev, on call', undefined, ['on call']],
  [`dev,${DN},ops`, undefined, [DN]],
  [DN.replace('On Call', 'On Call 2'), undefined, []],
  [Buffer.from('dev,Büro').toString('latin1'), undefined, ['Büro']],
  [`dev|${DN}|x,on call`, '|', [DN]],
  ['["x,on call","Büro"]'.replace('ü', '\\u00fc'), undefined, ['Büro']],
  ['', undefined, []],
])('the groups header %j with the separator %s matches %j', (value, groupsSeparator, wanted) => {
  const granted = [DN, 'on call', 'Büro'];
  const proxy = { addresses: ['10.0.0.5'], header: 'Remote-User', groupsHeader: 'Remote-Groups', groupsSeparator };
  const headers = { 'remote-user': 'ada', 'remote-groups': value };
  const user = new ProxyLogin(proxy, granted).readUser({ ip: '10.0.0.5', headers });
  expect(granted.filter((group) => user?.groups.includes(group))).toEqual(wanted);
});

test.each([
  ['::ffff:192.0.2.1', '198.51.100.1', '192.0.2.1'],
  ['10.0.0.5', '198.51.100.1, 192.0.2.1', '192.0.2.1'],
  ['10.0.0.5', '198.51.100.1, 192.0.2.1:4711, 10.0.0.6', '192.0.2.1'],
  ['10.0.0.5', '[2001:db8::1]:4711', '2001:db8::1'],
  ['10.0.0.5', 'unknown', '10.0.0.5'],
])('findClientAddress() from %s with X-Forwarded-For %j is %s', (ip, forwarded, wanted) => {
  const request = { ip, headers: { 'x-forwarded-for': forwarded } };
  expect(findClientAddress(request, new Networks(['10.0.0.0/24']))).toBe(wanted);
});
