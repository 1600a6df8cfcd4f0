import { expect, test } from '@jest/globals';
import { heartbeat, idleTickMs, tickMs } from '../src/session/heartbeat.ts';

const TIMEOUT_MS = 3_000;
const quiet = {
  sentAt: 0,
  receivedAt: 0,
  pingSentAt: undefined,
  deadline: 3_000,
  uploadBytes: 0,
  hasAlternative: false,
};
const pinged = { ...quiet, sentAt: 1_000, pingSentAt: 1_000 };

test.each([
  [{ ...quiet }, 999, 'nothing'],
  [{ ...quiet }, 1_000, 'ping'],
  [{ ...quiet, sentAt: 900 }, 1_000, 'ping'],
  [{ ...quiet, receivedAt: 900 }, 1_000, 'ping'],
  [{ ...quiet, sentAt: 500, receivedAt: 500 }, 1_499, 'nothing'],
  [{ ...pinged }, 1_999, 'nothing'],
  [{ ...pinged }, 2_000, 'cut'],
  [{ ...pinged, receivedAt: 1_500 }, 1_999, 'nothing'],
  [{ ...pinged, receivedAt: 1_500 }, 2_000, 'ping'],
  [{ ...pinged, receivedAt: 1_500 }, 2_500, 'cut'],
] as const)('with the pulse %j at %d the connection needs: %s', (activity, now, need) => {
  expect(heartbeat(activity, TIMEOUT_MS, now)).toBe(need);
});

test.each([
  [3_000, 1_000, 1_000],
  [6_000, 1_000, 2_000],
  [10_000, 1_000, 2_000],
  [40_000, 4_000, 8_000],
])(
  'with another server and a %d ms timeout, the client pings after %d ms and leaves %d ms later',
  (timeout, quietMs, answerMs) => {
    const idle = { ...quiet, deadline: timeout, hasAlternative: true };
    expect([quietMs - 1, quietMs].map((now) => heartbeat(idle, timeout, now))).toEqual(['nothing', 'ping']);
    const pinged = { ...idle, pingSentAt: 0 };
    expect([answerMs - 1, answerMs].map((now) => heartbeat(pinged, timeout, now))).toEqual(['nothing', 'cut']);
  },
);

test('a stalled process pings before it disconnects', () => {
  expect(heartbeat(quiet, TIMEOUT_MS, 2_900)).toBe('ping');
});

test('a process that stalled past the session deadline disconnects immediately', () => {
  expect(heartbeat(quiet, TIMEOUT_MS, 3_000)).toBe('cut');
});

test('past the session deadline, a connection is kept only while it delivers data', () => {
  const receiving = { ...pinged, sentAt: 4_990, receivedAt: 4_990 };
  expect([5_000, 5_290].map((now) => heartbeat(receiving, TIMEOUT_MS, now))).toEqual(['nothing', 'cut']);
});

test('a large request postpones the disconnect, but leaves time to reach another server', () => {
  const uploading = { ...pinged, deadline: 10_000, hasAlternative: true };
  const isCut = (uploadBytes: number, now: number) => heartbeat({ ...uploading, uploadBytes }, 10_000, now) === 'cut';
  expect([2_999, 3_000].map((now) => isCut(60_000, now))).toEqual([false, true]);
  expect([4_000, 4_100].map((now) => isCut(200_000, now))).toEqual([false, true]);
  expect([6_600, 6_700].map((now) => isCut(1_000_000, now))).toEqual([false, true]);
});

test.each([100, 1_000, 4_000, 40_000])('tickMs() is at most a twentieth of a %d ms timeout', (timeout) => {
  expect(tickMs(timeout)).toBeLessThanOrEqual(timeout / 20);
  expect(tickMs(timeout)).toBeGreaterThan(0);
});

test.each([
  [{ ...quiet }, 100, 600, 'a fifth of the time-out'],
  [{ ...quiet }, 800, 200, 'until a ping is due'],
  [{ ...quiet, pingSentAt: 1_000 }, 1_900, 100, 'until the server is given up'],
  [
    { ...quiet, sentAt: 2_800, receivedAt: 2_800 },
    2_850,
    250,
    'until the session may have expired and the data has stopped',
  ],
  [{ ...quiet }, 999, 100, 'no less than while there are requests'],
] as const)('with the pulse %j at %d nothing is due for %d ms: %s', (activity, now, ms, _) => {
  expect(idleTickMs(activity, TIMEOUT_MS, now)).toBe(ms);
});
