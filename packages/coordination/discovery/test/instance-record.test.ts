import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { decodeInstance, encodeInstance } from '../src/instance/instance-record.ts';
import type { ServiceInstance } from '../src/instance/service-instance.ts';
import { instanceOf } from './instances.ts';

const place = { service: 'api', id: 'i1' };
const read = (text: string) => decodeInstance(place, Buffer.from(text));

describe('instance records', () => {
  test('a plain instance is encoded exactly as Curator encodes it', () => {
    const instance = instanceOf('i1', { metadata: { k: 'v' }, uriSpec: '{scheme}://{address}' });
    // Recorded from Curator 5.4's JsonInstanceSerializer, without the payload's "@class".
    expect(encodeInstance(instance).toString()).toBe(
      '{"name":"api","id":"i1","address":"10.0.0.1","port":8080,"sslPort":null,"payload":{"k":"v"},' +
        '"registrationTimeUTC":1700000000000,"serviceType":"DYNAMIC","uriSpec":{"parts":[' +
        '{"value":"scheme","variable":true},{"value":"://","variable":false},{"value":"address","variable":true}]}}',
    );
  });

  test('the reeve and enabled fields are written only when they differ from the defaults', () => {
    const instance = instanceOf('i1', { state: 'draining', weight: 3, load: 0.5, labels: { zone: 'a' } });
    expect(JSON.parse(encodeInstance(instance).toString())).toMatchObject({
      enabled: false,
      reeve: { state: 'draining', weight: 3, load: 0.5, labels: { zone: 'a' } },
    });
  });

  test('an instance survives a round trip', async () => {
    const arbitrary: fc.Arbitrary<ServiceInstance> = fc.record({
      service: fc.constant('api'),
      id: fc.constant('i1'),
      address: fc.string({ minLength: 1 }),
      port: fc.option(fc.integer({ min: 0, max: 65_535 }), { nil: undefined }),
      sslPort: fc.option(fc.integer({ min: 0, max: 65_535 }), { nil: undefined }),
      metadata: fc.oneof(fc.constant(null), fc.dictionary(fc.string(), fc.string(), { noNullPrototype: true })),
      labels: fc.dictionary(fc.stringMatching(/^[a-z]+$/), fc.string(), { noNullPrototype: true }),
      weight: fc.double({ min: 0.001, max: 1_000, noNaN: true }),
      load: fc.option(fc.double({ min: 0, max: 1e9, noNaN: true }).map(Math.abs), { nil: undefined }),
      state: fc.constantFrom('up', 'down', 'draining'),
      registeredAt: fc.integer({ min: 0 }),
      uriSpec: fc.option(fc.constantFrom('{scheme}://{address}:{port}/x', 'plain', '{[}{name}{]}'), { nil: undefined }),
      serviceType: fc.constantFrom('DYNAMIC', 'STATIC', 'PERMANENT'),
    });
    await fc.assert(
      fc.property(arbitrary, (instance) => {
        expect(decodeInstance(place, encodeInstance(instance))).toEqual({ ok: true, instance });
      }),
    );
  });

  test.each([
    ['its own payload', '{"address":"h","payload":{"@class":"T$P","n":3}}', { metadata: { '@class': 'T$P', n: 3 } }],
    ['a string payload', '{"address":"h","payload":"p"}', { metadata: 'p' }],
    ['nulls', '{"address":"h","port":null,"sslPort":null,"payload":null,"uriSpec":null}', { metadata: null }],
    ['enabled false', '{"address":"h","enabled":false}', { state: 'down' }],
    ['unknown fields', '{"address":"h","more":1,"reeve":{"weight":2,"more":1}}', { weight: 2 }],
    ['a name and id that differ from the path', '{"address":"h","name":"x","id":"y"}', { service: 'api', id: 'i1' }],
  ])('decodes the record of another client: %s', (_what, text, expected) => {
    expect(read(text)).toMatchObject({ ok: true, instance: expected });
  });

  test.each([
    ['', 'the znode is empty'],
    ['hello', 'invalid JSON'],
    ['7', 'the record'],
    ['{}', 'address'],
    ['{"address":""}', 'address'],
    ['{"address":"h","port":70000}', 'port'],
    ['{"address":"h","reeve":{"weight":0}}', 'reeve.weight'],
    ['{"address":"h","serviceType":"odd"}', 'serviceType'],
  ])('reports why %j is invalid', (text, reason) => {
    expect(read(text)).toEqual({ ok: false, reason: expect.stringContaining(reason) });
  });

  test('decodeInstance() never throws', async () => {
    const text = fc.oneof(fc.json(), fc.string());
    await fc.assert(fc.property(text, (some) => expect(typeof read(some).ok).toBe('boolean')));
  });
});
