import { expect, test } from '@jest/globals';
import type { Rights } from '@reeve/console/rights';
import { allows, describeNeed, findPageNeed } from '../src/data/page-access.ts';

const PAGES = ['/', '/tasks?state=failed', '/queues', '/queues/billing', '/queues/mail', '/workers/w1', '/access'];
const FORMS = ['/submit', '/submit?queue=billing', '/submit?handler=a&queue=mail'];

test.each<[string, Rights, string[]]>([
  ['no right', {}, []],
  ['read', { read: 'all' }, PAGES.slice(0, -1)],
  ['read in one queue', { read: ['billing'] }, ['/tasks?state=failed', '/queues', '/queues/billing']],
  ['submit in one queue', { submit: ['billing'] }, ['/submit', '/submit?queue=billing']],
  ['admin', { admin: 'all' }, ['/access']],
  ['admin in one queue', { admin: ['billing'] }, []],
])('findPageNeed() opens the right pages for %s', (_, rights, expected) => {
  expect([...PAGES, ...FORMS].filter((href) => allows(rights, findPageNeed(href)))).toEqual(expected);
});

test('allows() does not mistake a queue named "all" or "any" for a scope', () => {
  expect(allows({ operate: ['all'] }, ['operate', 'all'])).toBe(false);
  expect(allows({ operate: ['billing'] }, ['operate', ['any']])).toBe(false);
});

test('describeNeed() names the queues only if the user has the right elsewhere', () => {
  expect(describeNeed({}, ['admin', 'all'])).toBe('Requires the "admin" right');
  expect(describeNeed({ read: ['a'] }, ['read', 'all'])).toBe('Requires the "read" right for all queues');
  expect(describeNeed({ read: ['a'] }, ['read', ['b']])).toBe('Requires the "read" right for queue b');
});
