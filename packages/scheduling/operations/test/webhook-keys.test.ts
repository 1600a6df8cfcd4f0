import { expect, test } from '@jest/globals';
import { listWebhookSecrets, rotateWebhookKeys } from '../src/webhooks/webhook-keys.ts';

const KEYS = { key: 'made-up' };
const [ADA, BOB] = ['https://hooks.example/ada', 'https://hooks.example/bob'];
const DAY_MS = 24 * 3_600_000;

test('listWebhookSecrets() gives each endpoint its own secret, whatever the query', () => {
  const count = (...urls: string[]) => new Set(urls.flatMap((url) => listWebhookSecrets(KEYS, url, 0))).size;
  expect(count(ADA, BOB, 'https://other.example/ada', 'https://hooks.example:8443/ada')).toBe(4);
  expect(count(ADA, `${ADA}?order=1`, 'https://HOOKS.example:443/ada#top')).toBe(1);
});

test.each([
  { url: ADA, signaturesOfOther: 1 },
  { url: undefined, signaturesOfOther: 2 },
])('rotateWebhookKeys() for $url keeps the previous secret for a day', ({ url, signaturesOfOther }) => {
  const [previous] = listWebhookSecrets(KEYS, ADA, 0);
  const rotated = rotateWebhookKeys(KEYS, url, 0);
  const [current] = listWebhookSecrets(rotated, ADA, 0);
  expect(current).not.toBe(previous);
  expect(listWebhookSecrets(rotated, ADA, DAY_MS - 1)).toEqual([current, previous]);
  expect(listWebhookSecrets(rotated, ADA, DAY_MS)).toEqual([current]);
  expect(listWebhookSecrets(rotated, BOB, 0)).toHaveLength(signaturesOfOther);
});
