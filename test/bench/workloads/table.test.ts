import { expect, test } from '@jest/globals';
import { formatRow } from './table.ts';

test('formatRow() takes the median of the paired ratios, not the ratio of the medians', () => {
  const row = formatRow({
    name: 'drain',
    unit: '/s',
    reeve: [[30_000, 12_345, 8_000]],
    bullmq: [10_000, 12_345, 2_000],
  });
  expect(row).toBe('| `drain` | 10,000/s | 12,300/s | 3.00 (1.00–4.00) |');
});

test.each(['ms', 'MiB'] as const)('formatRow() treats more %s as a loss', (unit) => {
  const row = formatRow({ name: 'w', unit, reeve: [[4], [1]], bullmq: [2] });
  expect(row).toBe(`| \`w\` | 2 ${unit} | 4 ${unit} | **0.50** | 1 ${unit} | 2.00 |`);
});

test('formatRow() omits ratios without BullMQ, and averages two repetitions', () => {
  expect(formatRow({ name: 'w', unit: '/s', reeve: [[100, 200]], bullmq: undefined })).toBe('| `w` | 150/s |');
});
