import { expect, test } from '@jest/globals';
import { defaultConnectTimeoutMs } from '../src/client-options.ts';

test.each([
  ['the two thirds of a session that one server has', 1, 6_000, 4_000],
  ['the share of one server among several', 3, 9_000, 2_000],
  ['a quarter of a second at least', 2, 300, 250],
  ['ten seconds at most, however long the session is', 1, 60_000, 10_000],
])('default connect timeout: %s', (_what, servers, sessionTimeoutMs, connectTimeoutMs) => {
  expect(defaultConnectTimeoutMs({ servers, sessionTimeoutMs })).toBe(connectTimeoutMs);
});
