import { expect, test } from '@jest/globals';
import { defaultConnectTimeoutMs } from '../src/client-options.ts';

test.each([
  ['two thirds of the session timeout for one server', 1, 6_000, 4_000],
  ['divided between several servers', 3, 9_000, 2_000],
  ['at least 250 ms', 2, 300, 250],
  ['at most 10 s', 1, 60_000, 10_000],
])('default connect timeout: %s', (_what, servers, sessionTimeoutMs, connectTimeoutMs) => {
  expect(defaultConnectTimeoutMs({ servers, sessionTimeoutMs })).toBe(connectTimeoutMs);
});
