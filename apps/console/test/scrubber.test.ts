import { expect, test } from '@jest/globals';
import { MASK } from '@reeve/tasks';
import fc from 'fast-check';
import { type LogText, scrubLog } from '../src/sensitive/scrub-log.ts';
import { Scrubber } from '../src/sensitive/scrubber.ts';

const scrubber = Scrubber.of([
  { number: 4242424242424242, cvc: '987', name: ['Zoë "Z" Müller'], ok: true, n: 12 },
]) as Scrubber;

test.each([
  ['card 4242424242424242, cvc 987', `card ${MASK}, cvc ${MASK}`],
  ['cut off: 42424242…', `cut off: ${MASK}…`],
  ['{"name":"Zoë \\"Z\\" Müller"}', `{"name":"${MASK}"}`],
  ['number 12 is true', 'number 12 is true'],
])('scrubText() turns %j into %j', (text, scrubbed) => {
  expect(scrubber.scrubText(text)).toBe(scrubbed);
});

test('Scrubber.of() gives up on values that are too large', () => {
  expect(Scrubber.of(['x'.repeat(70_000)])).toBeUndefined();
});

test('scrubLog() yields the same bytes from any offset, however the log is split', async () => {
  const log = Buffer.from('a 4242424242424242 b\nZoë "Z" Müller and 987\nend 987');
  const expected = `a ${'*'.repeat(16)} b\n${'*'.repeat(16)} and ***\nend ***`;
  const sizes = fc.array(fc.integer({ min: 1, max: 20 }), { minLength: 1 });
  const property = fc.asyncProperty(fc.integer({ min: -70, max: log.length }), sizes, async (from, lengths) => {
    async function* read(start: number): AsyncGenerator<LogText, void> {
      let at = start < 0 ? Math.max(0, log.length + start) : start;
      for (let part = 0; at < log.length; part += 1) {
        const bytes = log.subarray(at, at + (lengths[part % lengths.length] as number));
        yield { kind: 'text', from: at, bytes, total: log.length };
        at += bytes.length;
      }
    }
    let text = '';
    for await (const { bytes } of scrubLog(read, { scrubber, from })) text += bytes.toString('latin1');
    expect(text).toBe(expected.slice(from));
  });
  await fc.assert(property);
});
