import { expect, test } from '@jest/globals';
import { BoundedLabels } from '../src/metrics/bounded-labels.ts';

test('BoundedLabels maps queues beyond the first hundred to "other", and warns once', () => {
  const warned: object[] = [];
  const labels = new BoundedLabels({ debug() {}, info() {}, error() {}, warn: (facts) => void warned.push(facts) });
  const names = Array.from({ length: 103 }, (_, at) => `queue-${at}`);
  const told = names.map((name) => labels.of('queue', name));
  expect(told).toEqual([...names.slice(0, 100), 'other', 'other', 'other']);
  expect(labels.of('queue', 'queue-7')).toBe('queue-7');
  expect(labels.of('handler', 'queue-101')).toBe('queue-101');
  expect(warned).toEqual([{ event: 'metrics_names_full', label: 'queue', known: 100, name: 'queue-100' }]);
});
