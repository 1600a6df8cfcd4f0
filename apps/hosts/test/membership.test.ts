import { describe, expect, test } from '@jest/globals';
import { applyChange, findMember, isApplied, parseMember, parseMembership, requireQuorum } from '../src/membership.ts';

const { members, version } = parseMembership(
  ['server.1=db1:2888:3888:participant', 'server.2=db2:2888:3888:participant;0.0.0.0:2181']
    .concat('server.3=[::3]:2888:3888:participant', 'version=10000000a')
    .join('\n'),
);
const four = parseMember({ id: 4, address: 'db4' });
const failsWith = (code: string) => expect.objectContaining({ code });

describe('ensemble membership', () => {
  test('parseMembership() reads the members and the version', () => {
    expect([members.map(({ host }) => host), version]).toEqual([['db1', 'db2', '::3'], 0x1_0000_000a]);
  });

  test.each([
    [' db4 ', 'db4:2888:3888:participant'],
    ['fe80::4', '[fe80::4]:2888:3888:participant'],
    ['db4:1:2:observer;2181', 'db4:1:2:observer;2181'],
  ])('parseMember() completes "%s"', (address, completed) => {
    expect(parseMember({ id: 4, address }).address).toBe(completed);
  });

  test.each(['db4:2181', 'db4:1:99999', 'a,server.5=b', ''])('parseMember() rejects "%s"', (address) => {
    expect(() => parseMember({ id: 4, address })).toThrow(failsWith('usage'));
  });

  test('findMember() accepts an id or a host', () => {
    expect(['2', 'DB1', '[::3]'].map((name) => findMember(members, name).id)).toEqual([2, 1, 3]);
    expect(() => findMember(members, 'db9')).toThrow(failsWith('not_found'));
  });

  test('isApplied() tells a repeated change from a new address for the same id', () => {
    const leaving = findMember(members, '2');
    expect(isApplied(members, { joining: parseMember({ id: 2, address: 'db2' }) })).toBe(true);
    expect(isApplied(members, { leaving, joining: parseMember({ id: 2, address: 'db9' }) })).toBe(false);
    expect(isApplied([...members, four], { leaving, joining: four })).toBe(false);
  });

  test.each([
    ['a taken id', members, { joining: parseMember({ id: 2, address: 'db4' }) }],
    ['a taken address', members, { joining: parseMember({ id: 4, address: 'db2' }) }],
    ['a single voter', members.slice(0, 2), { leaving: members[0] }],
  ])('applyChange() refuses %s', (_, before, change) => {
    expect(() => applyChange(before, change)).toThrow(failsWith('refused'));
  });

  test('requireQuorum() allows removing a failed member, but not a healthy one beside it', () => {
    const remove = (id: string) => () =>
      requireQuorum(applyChange(members, { leaving: findMember(members, id) }), new Set([1, 2]));
    expect(remove('3')).not.toThrow();
    expect(remove('2')).toThrow(failsWith('refused'));
  });
});
