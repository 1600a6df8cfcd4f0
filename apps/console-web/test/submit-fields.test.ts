import { describe, expect, test } from '@jest/globals';
import { openApi } from '@reeve/console/openapi';
import { OPTION_ALIASES, TASK_OPTIONS } from '@reeve/sdk-core/options/task-options';
import { parseJson } from '../src/data/parse-json.ts';
import { type FieldSchema, listOptionFields, type OptionField, parseOption } from '../src/data/submit-fields.ts';

const { schemas } = (openApi() as { components: { schemas: Record<string, FieldSchema> } }).components;
const fields = listOptionFields(schemas.HandlerTaskRequest ?? {});

function encode(name: string, text: string): unknown {
  return parseOption(fields.find((field) => field.name === name) as OptionField, text);
}

describe('listOptionFields()', () => {
  test('has one field for each task option', () => {
    const aliases: Readonly<Record<string, { readonly of: string }>> = OPTION_ALIASES;
    expect(fields.map(({ name }) => aliases[name]?.of ?? name)).toEqual(Object.keys(TASK_OPTIONS));
  });

  test('leaves out the options that a workflow does not accept', () => {
    const names = listOptionFields(schemas.WorkflowRequest ?? {}).map(({ name }) => name);
    expect([names.includes('timeout'), names.includes('retries'), names.includes('input')]).toEqual([
      true,
      false,
      false,
    ]);
  });
});

describe('parseOption()', () => {
  test.each([
    ['priority', ' -5 ', -5],
    ['delay', '30s', '30s'],
    ['delay', '1500', 1_500],
    ['fairnessKey', '42', '42'],
    ['once', 'on', true],
    ['keys', 'a:1, b:2,', ['a:1', 'b:2']],
    ['keys', '["a:1,2"]', ['a:1,2']],
    ['tags', 'customer = 42, url=a?b=c', { customer: '42', url: 'a?b=c' }],
    ['tags', '{"note": "a, b"}', { note: 'a, b' }],
    ['cost', 'llm:acme=1800', { 'llm:acme': 1_800 }],
    ['unique', 'order-1', 'order-1'],
    ['unique', '{"key": "k", "forMs": 5}', { key: 'k', forMs: 5 }],
  ])('reads %s from "%s"', (name, text, value) => {
    expect(encode(name, text)).toEqual(value);
  });

  test.each([
    ['retries', 'three'],
    ['retries', '1,000'],
    ['tags', 'customer'],
    ['tags', 'a=1, a=2'],
    ['debounce', 'key'],
  ])('names the field when it rejects %s "%s"', (name, text) => {
    expect(() => encode(name, text)).toThrow(new RegExp(`^${name}`, 'i'));
  });
});

test('parseJson() refuses a number that it would round', () => {
  expect(() => parseJson('Payload', '{"id": 9007199254740993}')).toThrow('would become 9007199254740992');
});
