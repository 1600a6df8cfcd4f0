import { expect, test } from '@jest/globals';
import { formatApi, missingFrom, parseApi, unionOf } from './api-list.ts';

const listed = parseApi(`# What is listed.

reeve tasks list
  --limit=… --queue=…
  -q=…

reeve tasks list --json
  at:number
`);
const flags = new Set(['--limit=…', '--queue=…', '-q=…']);

test.each([
  ['nothing for an unchanged list', flags, 'at:number', []],
  ['nothing for an addition', new Set([...flags, '--before=…']), 'at:number', []],
  ['a removed option', new Set(['--limit=…', '-q=…']), 'at:number', ['reeve tasks list: --queue=… is gone']],
  ['a field whose type changed', flags, 'at:string', ['reeve tasks list --json: at:number is gone']],
])('missingFrom() reports %s', (_title, options, field, told) => {
  const today = new Map([
    ['reeve tasks list', options],
    ['reeve tasks list --json', new Set([field])],
  ]);
  expect(missingFrom(today, listed)).toEqual(told);
});

test('missingFrom() reports a removed command', () => {
  expect(missingFrom(new Map([['reeve tasks list', flags]]), listed)).toEqual(['reeve tasks list --json is gone']);
});

test('parseApi() reads back the formatted union of two lists', () => {
  const more = unionOf([listed, new Map([['reeve up', new Set(Array.from({ length: 40 }, (_, at) => `--o${at}`))]])]);
  expect(parseApi(formatApi(more))).toEqual(more);
});
