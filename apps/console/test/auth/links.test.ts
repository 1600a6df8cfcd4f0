import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { LINK_MS, type LinkKey, newLinkKey, redeemLink, withLinks } from '../../src/auth/links/links.ts';

const key = newLinkKey('operate');
const fresh = withLinks([], [key], 0);
const open = (links: typeof fresh, request: string, now = 1) => redeemLink(links, { key: key.key, request, now });
const used = open(fresh, 'first').links;

describe('a sign-in link', () => {
  test.each([
    ['can be redeemed once', fresh, 'first', 1, { is: 'open', kind: 'operate' }],
    ['rejects a second request', used, 'second', 2, { is: 'used' }],
    ['accepts the same request after a lost reply', used, 'first', LINK_MS, { is: 'open', kind: 'operate' }],
    ['expires after a day', fresh, 'first', LINK_MS, { is: 'over' }],
    ['that is unknown is rejected', [], 'first', 1, { is: 'unknown' }],
  ])('%s', (_, links, request, now, opened) => {
    expect(open(links, request, now).opened).toEqual(opened);
  });

  test('stays used when it is added again', () => {
    expect(open(withLinks(used, [key], 5), 'second').opened).toEqual({ is: 'used' });
  });

  test('is redeemed at most once, and the number of stored links is bounded', async () => {
    const steps = fc.array(fc.oneof(fc.constant('make' as const), fc.nat(300)), { maxLength: 600 });
    await fc.assert(
      fc.property(steps, (all) => {
        const made: LinkKey[] = [];
        const entered: string[] = [];
        let links: typeof fresh = [];
        for (const [at, step] of all.entries()) {
          if (step === 'make') {
            made.push(newLinkKey('read'));
            links = withLinks(links, made.slice(-1), at);
          }
          const chosen = made[step === 'make' ? -1 : step]?.key;
          if (chosen === undefined) continue;
          const result = redeemLink(links, { key: chosen, request: `${at}`, now: at });
          links = result.links;
          if (result.opened.is === 'open') entered.push(chosen);
        }
        expect(new Set(entered).size).toBe(entered.length);
        expect(links.length).toBeLessThanOrEqual(200);
      }),
      { numRuns: 200 },
    );
  });
});
