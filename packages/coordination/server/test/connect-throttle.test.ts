import { describe, expect, test } from '@jest/globals';
import { ConnectThrottle, type ConnectThrottleSettings, classifyHandshake } from '../src/connect-throttle.ts';

const plain: ConnectThrottleSettings = {
  tokensMax: 3,
  fillTokens: 1,
  fillMs: 10,
  newSessionTokens: 1,
  renewalTokens: 1,
  drop: undefined,
};
const never = () => 0.999;

describe('ConnectThrottle', () => {
  test('admits a burst up to its capacity, then at the refill rate', () => {
    const throttle = new ConnectThrottle(plain, 0, never);
    const admitted = [0, 0, 0, 0, 9, 10, 11, 40, 40, 40, 40].map((now) => throttle.admits('new_session', now));
    expect(admitted).toEqual([true, true, true, false, false, true, false, true, true, true, false]);
  });

  test('charges each kind of handshake its own cost', () => {
    const throttle = new ConnectThrottle({ ...plain, tokensMax: 6, newSessionTokens: 3, renewalTokens: 2 }, 0, never);
    const kinds = ['new_session', 'renewal', 'renewal', 'new_session'] as const;
    expect(kinds.map((kind) => throttle.admits(kind, 0))).toEqual([true, true, false, false]);
  });

  test('raises the drop probability while empty, and lowers it while tokens are available', () => {
    const drop = { intervalMs: 100, increase: 0.5, decrease: 0.25, relief: 0 };
    let drawn = 0.4;
    const throttle = new ConnectThrottle({ ...plain, tokensMax: 1, fillMs: 1000, drop }, 0, () => drawn);
    expect(throttle.admits('new_session', 0)).toBe(true);
    // The bucket is empty, so half of all handshakes are dropped before tokens are checked.
    expect(throttle.admits('new_session', 101)).toBe(false);
    expect(throttle.admits('new_session', 2000)).toBe(true);
    expect(throttle.admits('new_session', 4000)).toBe(true);
    drawn = 0.1;
    expect(throttle.admits('new_session', 8000)).toBe(true);
  });
});

describe('classifyHandshake()', () => {
  const hello = (session: bigint) => {
    const bytes = Buffer.alloc(49);
    bytes.writeInt32BE(45);
    bytes.writeBigInt64BE(session, 20);
    return bytes;
  };

  test.each([
    ['a zero session id as a new session', hello(0n), 'new_session'],
    ['a session id as a renewal', hello(0x1234n), 'renewal'],
    ['an incomplete handshake as unknown', hello(0x1234n).subarray(0, 27), 'unknown'],
    ['a frame that is too short as a new session', Buffer.from([0, 0, 0, 4, 1]), 'new_session'],
  ])('classifies %s', (_, bytes, kind) => {
    expect(classifyHandshake(bytes)).toBe(kind);
  });
});
