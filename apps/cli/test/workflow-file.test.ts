import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { readWorkflow } from '../src/input/workflow-file.ts';

function fileWith(text: string, name = 'flow.yaml'): string {
  const file = join(temporaryDirectory(), name);
  writeFileSync(file, text);
  return file;
}

const ONE = 'steps: { a: { task: { handler: go } } }';

test.each([
  ['its file', ONE, undefined, 'flow'],
  ['what stands in it', `name: night\n${ONE}`, undefined, 'night'],
  ['whoever submits it', `name: night\n${ONE}`, 'day', 'day'],
])('a workflow is called as %s says', async (_, text, called, name) => {
  expect(await readWorkflow(fileWith(text), called)).toMatchObject({ name });
});

test('a file may have a name that no workflow has, if somebody says another', async () => {
  const file = fileWith(ONE, 'nightly build.yaml');
  await expect(readWorkflow(file)).rejects.toThrow('Invalid workflow name "nightly build"');
  expect(await readWorkflow(file, 'nightly')).toMatchObject({ name: 'nightly' });
});

test.each(['result', 'default', 'env'])(
  'a step may be called %s: words and numbers stay what they are',
  async (name) => {
    const file = fileWith(`steps: { ${name}: { task: { argv: [sleep, 5], retries: 3 } } }`);
    const { workflow } = await readWorkflow(file);
    expect(workflow.steps[name]?.task).toEqual({ argv: ['sleep', '5'], retries: 3 });
  },
);
