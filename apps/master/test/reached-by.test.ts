import { expect, test } from '@jest/globals';
import { reachedBy } from '../src/election/reached-by.ts';

test.each([
  ['127.0.0.1:2181', 'this machine'],
  ['localhost:2181, 127.0.0.2:2181/team', 'this machine'],
  ['[::1]:2181', 'this machine'],
  ['127.0.0.1:2181,10.0.0.2:2181', 'others'],
  ['localhost.example.com:2181', 'others'],
  ['zookeeper', 'others'],
])('coordinators at %s are reachable by %s', (connect, who) => {
  expect(reachedBy(connect)).toBe(who);
});
