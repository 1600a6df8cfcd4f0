import { expect, test } from '@jest/globals';
import { formatRow } from './table.ts';

test('formatRow() takes the median of the paired ratios, not the ratio of the medians', () => {
  const row = formatRow({
    name: 'drain',
    unit: '/s',
    comparisons: [{ reeve: [[30_000, 12_345, 8_000]], peer: [10_000, 12_345, 2_000] }],
  });
  expect(row).toBe('| `drain` | 10,000/s | 12,300/s | 3.00 (1.00–4.00) |');
});

test.each(['ms', 'MiB'] as const)('formatRow() treats more %s as a loss', (unit) => {
  const row = formatRow({ name: 'w', unit, comparisons: [{ reeve: [[4], [1]], peer: [2] }] });
  expect(row).toBe(`| \`w\` | 2 ${unit} | 4 ${unit} | **0.50** | 1 ${unit} | 2.00 |`);
});

test('formatRow() compares each engine with its own peer', () => {
  const comparisons = [
    { peer: [100], reeve: [[200]] },
    { peer: [20], reeve: [[60]] },
  ];
  expect(formatRow({ name: 'w', unit: '/s', comparisons })).toBe('| `w` | 100/s | 200/s | 2.00 | 20/s | 60/s | 3.00 |');
});

test('formatRow() omits ratios without BullMQ, and averages two repetitions', () => {
  expect(formatRow({ name: 'w', unit: '/s', comparisons: [{ reeve: [[100, 200]], peer: undefined }] })).toBe(
    '| `w` | 150/s |',
  );
});
