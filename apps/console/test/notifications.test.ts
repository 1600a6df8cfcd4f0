import { describe, expect, test } from '@jest/globals';
import { AddressGuard } from '../src/notifications/address-guard.ts';
import { escapeChatText } from '../src/notifications/chat-text.ts';
import { buildNotification } from '../src/notifications/problem-notification.ts';
import { parseRetryAfter } from '../src/notifications/retry-after.ts';
import { signedHeaders } from '../src/notifications/signature.ts';

describe('signedHeaders()', () => {
  test('produces one Standard Webhooks signature per secret', () => {
    // The test vector of the reference library.
    const secret = 'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw';
    const message = { id: 'msg_p5jXN8AQM9LWM0D4loKWxJek', timestamp: 1_614_265_330, body: '{"test": 2432232314}' };
    expect(signedHeaders(message, [secret])).toEqual({
      'webhook-id': message.id,
      'webhook-timestamp': '1614265330',
      'webhook-signature': 'v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=',
    });
    const both = signedHeaders(message, ['whsec_b3RoZXI=', secret])['webhook-signature'];
    expect(both?.split(' ')).toEqual([
      expect.stringMatching(/^v1,.{44}$/),
      'v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=',
    ]);
  });
});

/** The DNS records of the fake resolver. */
const NAMES: Readonly<Record<string, readonly string[]>> = {
  'public.example': ['93.184.215.14'],
  'six.example': ['2606:2800:21f:cb07:6820:80da:af6b:8b2c'],
  'inside.example': ['10.1.2.3'],
  'both.example': ['93.184.215.14', '192.168.0.7'],
  'metadata.example': ['169.254.169.254'],
  'mapped.example': ['::ffff:10.0.0.1'],
  localhost: ['127.0.0.1', '::1'],
};
const resolve = async (host: string) =>
  (NAMES[host] ?? []).map((address) => ({ address, family: address.includes(':') ? 6 : 4 }));

async function verdict(host: string, allowed: readonly string[] = []): Promise<string> {
  const guard = new AddressGuard(allowed, resolve);
  return guard.resolveAllowed(new URL(`https://${host}/hook`)).then(
    (found) => found.map(({ address }) => address).join(),
    (error: { readonly facts: { readonly code: string } }) => error.facts.code,
  );
}

describe('AddressGuard', () => {
  test.each(['public.example', 'six.example', 'PUBLIC.example.', '93.184.215.14', '[2606:2800::1]'])(
    'allows the public address %s',
    async (host) => expect(await verdict(host)).not.toBe('address_refused'),
  );

  const refused = [
    ...['inside.example', 'both.example', 'metadata.example', 'mapped.example', 'localhost'],
    ...['127.0.0.1', '127.1', '2130706433', '0x7f.1', '0.0.0.0', '10.0.0.1', '172.31.255.255', '192.168.1.1'],
    ...['169.254.169.254', '100.64.0.1', '224.0.0.1', '255.255.255.255', '[::1]', '[::]', '[fe80::1]', '[fd00::1]'],
    ...['[::ffff:127.0.0.1]', '[::ffff:0:127.0.0.1]', '[64:ff9b::7f00:1]', '[2002:7f00:1::]', '[ff02::1]'],
  ];
  test.each(refused)('refuses %s', async (host) => expect(await verdict(host)).toBe('address_refused'));

  test.each([
    ['inside.example', 'inside.example', '10.1.2.3'],
    ['inside.example', '10.0.0.0/8', '10.1.2.3'],
    ['localhost', 'LOCALHOST', '127.0.0.1,::1'],
    ['[fd00::1]', 'fd00::/8', 'fd00::1'],
    ['127.0.0.1', '127.0.0.1', '127.0.0.1'],
    ['inside.example', 'other.example', 'address_refused'],
    ['localhost', '127.0.0.0/8', 'address_refused'],
  ])('resolves %s with --notify-to %s to %s', async (host, allowed, expected) => {
    expect(await verdict(host, [allowed])).toBe(expected);
  });
});

describe('problem notifications', () => {
  const problem = (message: string, filter?: Record<string, string>) => {
    return {
      key: `failing ${filter?.cause}`,
      code: 'failing',
      severity: 'error' as const,
      message,
      ...(filter && { filter }),
    };
  };
  const nobody = { at: 0, problems: [] };

  test('report new and resolved problems once, at most once a minute', () => {
    const now = 1_000_000;
    const first = buildNotification([problem('a failed 3 times', { cause: '1' })], nobody, now);
    expect(first?.event).toMatchObject({ type: 'problems.changed', text: '✕ a failed 3 times', data: { open: 1 } });
    const reported = first?.reported ?? nobody;
    // A growing problem is not reported again.
    const grown = [problem('a failed 4 times', { cause: '1' })];
    expect(buildNotification(grown, reported, now + 70_000)).toBeUndefined();
    const more = [...grown, problem('b failed', { cause: '2' })];
    expect(buildNotification(more, reported, now + 59_999)).toBeUndefined();
    expect(buildNotification(more, reported, now + 60_000)?.event.text).toBe('✕ b failed');
    expect(buildNotification([], reported, now + 60_000)?.event).toMatchObject({
      text: '✓ Resolved: a failed 3 times',
      data: { began: [], ended: [{ code: 'failing', message: 'a failed 3 times' }], open: 0 },
    });
  });

  test('do not repeat a problem that is stored under a key of an earlier format', () => {
    const known = { at: 0, problems: [{ key: 'failing {"cause":"1"}', code: 'failing', message: 'a failed' }] };
    expect(buildNotification([problem('a failed', { cause: '1' })], known, 1e6)).toBeUndefined();
  });

  test('fit the length limit of chat services', () => {
    const many = Array.from({ length: 500 }, (_, at) => problem(`handler ${at} failed`, { cause: `${at}` }));
    const text = buildNotification(many, nobody, 1_000_000)?.event.text ?? '';
    expect(text.length).toBeLessThanOrEqual(2_500);
    expect(text).toMatch(/\n… and \d+ more$/);
    expect(buildNotification([problem('x'.repeat(9_000))], nobody, 1_000_000)?.event.text.length).toBe(2_500);
  });
});

test.each([
  ['<!channel> & <https://evil.example|docs>', '&lt;!channel&gt; &amp; &lt;https://evil.example|docs&gt;'],
  ['@all, (@here)', '@\u200Ball, (@\u200Bhere)'],
  ['[docs](https://evil.example)', '[docs]\u200B(https://evil.example)'],
  ['ada@example.com needs left-pad@1.0', 'ada@example.com needs left-pad@1.0'],
])('escapeChatText() turns %j into %j', (text, escaped) => expect(escapeChatText(text)).toBe(escaped));

test('escapeChatText() keeps the length limit without splitting an entity', () => {
  expect(escapeChatText('<'.repeat(2_000))).toBe(`${'&lt;'.repeat(624)}…`);
});

test.each([
  ['60', 60_000],
  ['0.5', 500],
  ['Thu, 01 Jan 2026 00:02:00 GMT', 120_000],
  ['Wed, 31 Dec 2025 00:00:00 GMT', 0],
  ['99999999', 86_400_000],
  ['-5', 0],
  ['soon', 0],
  [undefined, 0],
])('parseRetryAfter(%j) is %i ms', (header, ms) => expect(parseRetryAfter(header, Date.UTC(2026, 0, 1))).toBe(ms));
