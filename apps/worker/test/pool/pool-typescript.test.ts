import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { PoolHarness } from './pool-harness.ts';

const tsconfig = (compilerOptions: object) => JSON.stringify({ compilerOptions });

function createPool(files: Readonly<Record<string, string>>, directory = temporaryDirectory()): PoolHarness {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  return new PoolHarness({ modules: [join(directory, 'handlers.ts')], slots: 1 });
}

async function runWork(harness: PoolHarness): Promise<unknown> {
  await harness.pool.start();
  return harness.result(harness.handle('work', null));
}

const PROJECT = {
  'tsconfig.json': tsconfig({ target: 'ES2022', jsx: 'react', jsxFactory: 'h' }),
  'node_modules/computed/index.js': "Object.assign(module.exports, { h: (tag) => '<' + tag + '>' });",
  'view.tsx': "import { h } from 'computed';\nexport const view = <b />;",
  'orm/tsconfig.json': tsconfig({ target: 'ES2021', experimentalDecorators: true, emitDecoratorMetadata: true }),
  'orm/user.ts': `export const columns: string[] = [];
Object.assign(Reflect, { metadata: (_: string, type: Function) => () => void columns.push(type.name) });
const Column = (): PropertyDecorator => (_, name) => void columns.push(String(name));
export class User { @Column() name!: string; }`,
  'models/tsconfig.json': tsconfig({ target: 'ES2020' }),
  'models/row.ts': `class Model { constructor(row: object) { Object.assign(this, row); } }
export class Row extends Model { id!: number; }`,
  'handlers.ts': `import { Row } from './models/row.js';
import { columns } from './orm/user.js';
import { view } from './view.js';
const times = (factor: number) => (method: () => Promise<number>) => async () => factor * (await method());
interface Erased {
  readonly id: number;
}
class Service {
  line() {
    // A comment.
    return (
      new Error().stack?.match(/handlers.ts:(\\d+)/)?.[1]
    );
  }

  @times(2)
  async answer() {
    return 21;
  }
}
const answer = await new Service().answer();
export const work = () => ({ answer, columns, view, line: new Service().line(), id: new Row({ id: 7 }).id ?? null });`,
};

test('each file compiles with its own tsconfig.json and keeps its line numbers, and a change invalidates the cache', async () => {
  const directory = temporaryDirectory();
  const expected = { answer: 42, columns: ['String', 'name'], view: '<b>', line: '12', id: 7 };
  expect(await runWork(createPool(PROJECT, directory))).toEqual(expected);
  const changed = { 'models/tsconfig.json': tsconfig({ target: 'ES2020', useDefineForClassFields: true }) };
  expect(await runWork(createPool(changed, directory))).toEqual({ ...expected, id: null });
});

test('a decorator that the compiler would drop is an error with its location', async () => {
  const files = { 'tsconfig.json': '{}', 'handlers.ts': '\nclass A { constructor(@Inject() b: string) {} }' };
  await expect(createPool(files).pool.start()).rejects.toThrow(/handlers\.ts:2:23: .*experimentalDecorators/);
});

test.each([
  ['decorators without a tsconfig.json', '@((c) => c) class A {}', /handlers\.ts has decorators.*tsconfig\.json/],
  ['a namespace whose variable would not stay live', 'namespace A { export let b = 1 }', /handlers\.ts:1:\d+: .*const/],
])('the loader refuses %s', async (_title, source, error) => {
  await expect(createPool({ 'handlers.ts': source }).pool.start()).rejects.toThrow(error);
});
