import { expect, test } from '@jest/globals';
import { parseSearch, toFilter } from '../src/data/search-syntax.ts';

test.each<[string, object]>([
  ['Ada  Lovelace', { search: 'Ada  Lovelace' }],
  ['customer=Initech Ltd', { 'tag.customer': 'Initech Ltd' }],
  ['text:Ada Lovelace state:failed', { text: 'Ada Lovelace', state: 'failed' }],
  ['ada state:waiting lovelace', { state: 'waiting', search: 'ada lovelace' }],
  ['customer="42" ada', { 'tag.customer': '42', search: 'ada' }],
  ['state:failed State:Lost', { state: ['failed', 'lost'] }],
  ['state:sleeping state:retrying', { phase: ['sleeping', 'retrying'] }],
  ['state:Awaiting signal queue:mail', { awaitingSignal: '*', queue: 'mail' }],
  ['state:all', {}],
  ['release=v2 release:v3', { 'tag.release': 'v2', release: 'v3' }],
  ['tag:a=1 tag.a:2', { 'tag.a': ['1', '2'] }],
  ['since:yesterday 14:00', { since: 'yesterday 14:00' }],
  ['"FOO=1 make" stat:failed https://example.com/?a=b', { search: 'FOO=1 make stat:failed https://example.com/?a=b' }],
])('the search %j is the filter %j', (text, filter) => {
  expect(toFilter(parseSearch(text))).toEqual({ filter });
});

test.each([
  ['state:asleep', 'Unknown state "asleep"'],
  ['state:failed state:sleeping', 'Cannot list failed and sleeping tasks together'],
])('the search %j is refused', (text, problem) => {
  expect(toFilter(parseSearch(text))).toEqual({ problem: expect.stringContaining(problem) });
});
