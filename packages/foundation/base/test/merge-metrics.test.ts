import { expect, test } from '@jest/globals';
import { mergeMetrics } from '../src/merge-metrics.ts';

test('mergeMetrics() declares each name once, and keeps its samples together', () => {
  const text = (value: number) =>
    `# HELP a A\n# TYPE a histogram\na_bucket{le="1"} ${value}\na_sum ${value}\n\n# HELP b B\n# TYPE b gauge\nb{} ${value}\n`;
  const merged = mergeMetrics([1, 2].map((value) => ({ labels: { part: `p${value}` }, text: text(value) })));
  expect(merged.split('\n')).toEqual([
    ...['# HELP a A', '# TYPE a histogram'],
    ...['a_bucket{part="p1",le="1"} 1', 'a_sum{part="p1"} 1', 'a_bucket{part="p2",le="1"} 2', 'a_sum{part="p2"} 2'],
    ...['# HELP b B', '# TYPE b gauge', 'b{part="p1"} 1', 'b{part="p2"} 2', ''],
  ]);
});

test('mergeMetrics() escapes added labels, and leaves existing ones as they are', () => {
  const sources = [
    { labels: { part: 'a"\\\n$&' }, text: 'x{queue="} {"} 1\n' },
    { labels: {}, text: 'x{queue="q"} 2' },
  ];
  expect(mergeMetrics(sources)).toBe('x{part="a\\"\\\\\\n$&",queue="} {"} 1\nx{queue="q"} 2\n');
});
