import { expect, test } from '@jest/globals';
import { logLines } from '../log-lines.ts';
import { parse } from '../syntax.ts';

function lines(text: string): unknown[] {
  return [...logLines(parse(text))].map(({ level, events }) => [level, events]);
}

test('logLines() reads the event from the fields', () => {
  const text = "this.#logger.warn({ event: 'disk_full', ...facts }, 'the disk is full');";
  expect(lines(text)).toEqual([['warn', ['disk_full']]]);
});

test('logLines() reads both events of a conditional', () => {
  const text = "logger.info({ event: a ? 'b' : c ? 'd' : 'e' }, text);";
  expect(lines(text)).toEqual([['info', ['b', 'd', 'e']]]);
});

test('logLines() accepts the event of a forwarded line', () => {
  expect(lines('logger.error({ ...facts, event: facts.event }, message);')).toEqual([['error', []]]);
});

test.each([
  ['it has none', "logger.warn({ file }, 'x');"],
  ['the facts are elsewhere', "logger.warn(facts, 'x');"],
  ['it is computed', "logger.warn({ event: name }, 'x');"],
  ['it is no lower_snake_case', "logger.warn({ event: 'Disk full' }, 'x');"],
])('logLines() reports no event when %s', (_, text) => {
  expect(lines(text)).toEqual([['warn', undefined]]);
});

test('logLines() ignores debug lines, the console and other calls', () => {
  expect(lines("logger.debug({}, 'x'); console.info('a', 'b'); audit.error(record); f.info; info({}, 'x');")).toEqual(
    [],
  );
});
