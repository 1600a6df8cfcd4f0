import { expect, test } from '@jest/globals';
import type { Output } from '@reeve/command/output/output';
import { EventPrinter } from '../src/commands/tasks/stream-task.ts';

test('EventPrinter keeps a character whole that two chunks split', async () => {
  const written: Buffer[] = [];
  const output = {
    part: (text: string) => written.push(Buffer.from(text)),
    endParts() {},
    note() {},
    colors: { dim: String },
  };
  const printer = new EventPrinter(output as unknown as Output);
  for (const value of ['a\ud83d', '\ude00b', { n: 1 }])
    await printer.print({ type: 'chunk', id: '', stream: 'answer', value });
  expect(Buffer.concat(written).toString()).toBe('a\u{1f600}b\n{"n":1}\n');
});
