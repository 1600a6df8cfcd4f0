import { describe, expect, test } from '@jest/globals';
import { type AddressSources, MemberAllowlist } from '../../src/peers/member-allowlist.ts';

const names: Record<string, readonly string[]> = {
  db1: ['10.0.0.1', 'fd00::1'],
  db2: ['10.0.0.2'],
  here: ['127.0.1.1'],
  far: ['198.51.100.7'],
};

interface Machine {
  readonly own?: readonly string[];
  readonly lookup?: AddressSources['lookup'];
}

function sources({
  own = ['10.0.0.1', '192.168.0.1', 'fd00::1'],
  lookup = async (host) => names[host] ?? [],
}: Machine) {
  const interfaces = () => [
    { address: '127.0.0.1', internal: true },
    ...own.map((address) => ({ address, internal: false })),
  ];
  return { lookup, interfaces };
}

async function addresses(hosts: readonly string[], further: readonly string[] = [], machine: Machine = {}) {
  const members = new MemberAllowlist(further, sources(machine));
  await members.follow(hosts, hosts[0]);
  return members;
}

describe('the member allowlist', () => {
  test.each([
    ['accepts a listed address', ['10.0.0.9'], '10.0.0.9', true],
    ['accepts its IPv4-mapped form', ['10.0.0.9'], '::ffff:10.0.0.9', true],
    ['rejects a neighbouring address', ['10.0.0.9'], '10.0.0.10', false],
    ['accepts the first address of a host', ['db1', 'db2'], '10.0.0.1', true],
    ['accepts the other addresses of a host', ['db2', 'db1'], 'fd00::1', true],
    ['rejects an unlisted address', ['db1', 'db2'], '198.51.100.7', false],
    ['this machine, by any address of it, where a line says so', ['here', 'db2'], '127.0.0.1', true],
    ['this machine, by IPv6 too', ['127.0.0.1'], '::1', true],
    ['rejects loopback unless it is listed', ['db2'], '127.0.0.1', false],
    ['ignores IPv6 zones', ['fe80::1%eth0'], 'fe80::1%eth1', true],
  ])('%s', async (_, hosts, address, expected) => {
    expect(await (await addresses(hosts)).include(address)).toBe(expected);
  });

  test.each([
    ['an address', '198.51.100.7', true],
    ['a network', '198.51.0.0/16', true],
    ['a name', 'far', true],
    ['another network', '198.52.0.0/16', false],
  ])('with reeve.peerAddresses: %s', async (_, further, expected) => {
    expect(await (await addresses(['db1'], [further])).include('198.51.100.7')).toBe(expected);
  });

  test('follows membership changes', async () => {
    const members = await addresses(['10.0.0.1', '10.0.0.2']);
    await members.follow(['10.0.0.1', '10.0.0.3'], '10.0.0.1');
    expect([await members.include('10.0.0.3'), await members.include('10.0.0.2')]).toEqual([true, false]);
  });

  test('accepts one host while the lookup of another hangs', async () => {
    const lookup = (host: string) =>
      host === 'lost' ? new Promise<never>(() => {}) : Promise.resolve(names[host] ?? []);
    const members = await addresses(['db1', 'lost', 'db2'], [], { lookup });
    expect(await members.include('10.0.0.2')).toBe(true);
  });

  test('keeps the last DNS result when a lookup fails', async () => {
    let isThere = true;
    const lookup = async (host: string) =>
      isThere ? (names[host] ?? []) : Promise.reject(new Error('no name server'));
    const members = await addresses(['db1', 'db2'], [], { lookup });
    expect(await members.include('10.0.0.2')).toBe(true);
    isThere = false;
    await members.follow(['db1', 'db2'], 'db1');
    expect(await members.include('10.0.0.2')).toBe(true);
  });
});

describe('the source address for connections to members', () => {
  test.each([
    ['is the advertised address', ['db1', 'db2'], ['192.168.0.1', '10.0.0.1'], 'db2', '10.0.0.1'],
    ['matches the address family of the target', ['db1', 'fd00::2'], ['10.0.0.1', 'fd00::1'], 'fd00::2', 'fd00::1'],
    ['is left to the system behind NAT', ['db1', 'db2'], ['172.17.0.2'], 'db2', undefined],
    ['is left to the system if the advertised address is loopback', ['here', 'db2'], ['10.0.0.1'], 'db2', undefined],
    ['is left to the system for a loopback target', ['db1', '127.0.0.1'], ['10.0.0.1'], '127.0.0.1', undefined],
  ])('%s', async (_, hosts, own, host, expected) => {
    expect((await addresses(hosts, [], { own })).sourceAddressFor(host)).toBe(expected);
  });
});
