import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { readWorkflow } from '../../src/input/workflow-file.ts';

function fileWith(text: string | Buffer, name = 'flow.yaml'): string {
  const file = join(temporaryDirectory(), name);
  writeFileSync(file, text);
  return file;
}

const ONE = 'steps: { a: { task: { handler: go } } }';

const read = (file: string, name?: string) => readWorkflow(file, { name, warn: () => undefined });

test.each([
  ['the file name', ONE, undefined, 'flow'],
  ['the "name" key', `name: night\n${ONE}`, undefined, 'night'],
  ['the option', `name: night\n${ONE}`, 'day', 'day'],
])('readWorkflow() takes the name from %s', async (_, text, option, name) => {
  expect(await read(fileWith(text), option)).toMatchObject({ name });
});

test('readWorkflow() accepts any file name if the name is given', async () => {
  const file = fileWith(ONE, 'nightly build.yaml');
  await expect(read(file)).rejects.toThrow('Invalid workflow name "nightly build"');
  expect(await read(file, 'nightly')).toMatchObject({ name: 'nightly' });
});

test.each<[string, object]>([
  ['result: { task: { argv: [sleep, 5], retries: 3 } }', { task: { argv: ['sleep', '5'], retries: 3 } }],
  ['env: { task: { argv: [sleep, 5], retries: 3 } }', { task: { argv: ['sleep', '5'], retries: 3 } }],
  ['a: { each: [01, 3.10, 7], task: { argv: [ls] } }', { each: ['01', '3.10', 7] }],
  [
    'a: { task: { argv: [head, 01, { $from: input }], timeout: 30, backoff: 1s } }',
    { task: { argv: ['head', '01', { $from: 'input' }], timeoutMs: 30, backoffMs: 1_000 } },
  ],
  [
    'a: { task: { handler: "workflow:w", payload: { workflow: { steps: { b: { task: { argv: [sleep, 1.10], once: true } } } } } } }',
    { task: { payload: { workflow: { steps: { b: { task: { argv: ['sleep', '1.10'], repeat: 'once' } } } } } } },
  ],
])('readWorkflow() reads the step %s', async (step, expected) => {
  const { workflow } = await read(fileWith(`x-anchors: {}\nsteps: { ${step} }`));
  expect(Object.values(workflow.steps)).toMatchObject([expected]);
});

test('readWorkflow() reads the names and nested conditions of version 3 as they are written', async () => {
  const steps = `
  '01': { sleep: { $from: input.wait } }
  b: { fallbackFor: 01, task: { argv: [ls], on: { zone: { $from: input.zone } } } }
  c: { afterAny: [01, b], when: { any: [{ not: { value: { $from: input.n }, equals: 7 } }] }, sleep: 1s }`;
  const { workflow } = await read(fileWith(`version: 3\nsteps:${steps}`));
  expect(workflow).toMatchObject({
    version: 3,
    steps: {
      b: { fallbackFor: '01', task: { on: { zone: { $from: 'input.zone' } } } },
      c: { afterAny: ['01', 'b'], when: { any: [{ not: { equals: 7 } }] } },
    },
  });
});

test.each([
  ['{ argv: [ls, { $from: input }], timout: 5s }', 'Unknown task option "timout"'],
  ['{ argv: [ls], unique: { key: { $from: input }, for: 5s } }', 'Unknown option "for" of "unique"'],
  ['{ shell: { $from: input } }', 'run as code'],
])('readWorkflow() rejects the task %s', async (task, message) => {
  await expect(read(fileWith(`steps: { a: { task: ${task} } }`))).rejects.toThrow(message);
});

test('a file in Latin-1 is refused with its line', async () => {
  await expect(read(fileWith(Buffer.from(`# Größe\n${ONE}`, 'latin1')))).rejects.toThrow('line 1 is not UTF-8');
});
