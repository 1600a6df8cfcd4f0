import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, jest, test } from '@jest/globals';
import { INSTALL_MS_MAX, Installation, pack, ROOT } from './installation.ts';

jest.setTimeout(INSTALL_MS_MAX);

const user = new Installation();

beforeAll(async () => {
  await user.install(await pack(), 'typescript@5.9.3', 'bun@1.4.4');
  await user.up('--workers', '0', '--no-console', '--no-history');
});

/** Receives SIGTERM in the middle of a task of the guide's application. */
const NEST_MAIN = `import { once } from 'node:events';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import type { TaskHandle } from 'reeve';
import { AppModule, Mailer, SignupService } from './app.module.js';

let task: Promise<TaskHandle>;

@Module({ imports: [AppModule] })
class Root {
  async onModuleDestroy() {
    const { status } = await (await task).describe();
    console.log(JSON.stringify(status));
  }
}

void NestFactory.createApplicationContext(Root, { logger: ['error'] }).then((app) => {
  app.enableShutdownHooks();
  app.get(Mailer).send = async (to) => {
    process.kill(process.pid, 'SIGTERM');
    await once(process, 'SIGTERM');
    return to;
  };
  task = app.get(SignupService).signUp('ada');
});`;

test.each([
  // Without require() of ES modules, as under Jest, the application gets Reeve's CommonJS copy.
  { nest: '10.4.22', module: 'commonjs', flags: ['--no-experimental-require-module'] },
  { nest: '11.1.6', module: 'commonjs', flags: ['--no-experimental-require-module'] },
  { nest: '12.9.0', module: 'preserve', flags: [] },
])(
  'a NestJS $nest application with module $module finishes its task before it shuts down',
  async ({ nest, module, flags }) => {
    await user.install(
      '--legacy-peer-deps',
      `@nestjs/common@${nest}`,
      `@nestjs/core@${nest}`,
      'reflect-metadata@0.2',
      'rxjs@7',
    );
    const guide = readFileSync(join(ROOT, 'docs/guides/integrations/nestjs.md'), 'utf8');
    user.write('app.module.ts', /```typescript app\.module\.ts\n(.*?)```/s.exec(guide)?.[1] ?? '');
    user.write('main.ts', NEST_MAIN);
    const options =
      '--strict --skipLibCheck --experimentalDecorators --emitDecoratorMetadata --target es2022 --lib es2022'.split(
        ' ',
      );
    await user.succeed('node_modules/.bin/tsc', ...options, '--module', module, '--outDir', module, 'main.ts');
    user.write(`${module}/package.json`, JSON.stringify({ type: module === 'commonjs' ? module : 'module' }));
    const { stdout, stderr } = await user.run('node', ...flags, `${module}/main.js`);
    expect(stderr).toBe('');
    expect(JSON.parse(stdout)).toMatchObject({ outcome: 'succeeded', result: 'ada', attempts: 1 });
  },
);

test('Bun runs a producer and a worker, with a retry, a step and a child task', async () => {
  user.write(
    'on-bun.ts',
    `import { connect, runWorker } from 'reeve';
import { durableHandler, handler } from 'reeve/handlers';
const double = handler({
  name: 'double',
  defaults: { retries: 1, backoff: 1 },
  run: (n: number, { retriesLeft }) => (retriesLeft > 0 ? Promise.reject(new Error('again')) : n * 2),
});
const parent = durableHandler({
  name: 'parent',
  run: async (_, { step, submit }) => (await submit(double, await step('half', () => 21), { childKey: 'only' })).result(),
});
const worker = await runWorker({ handlers: { double, parent } });
const reeve = await connect();
console.log(typeof Bun, await (await reeve.submit(parent, null)).result());
await Promise.all([reeve.close(), worker.drain()]);`,
  );
  expect(await user.succeed('node_modules/.bin/bun', 'on-bun.ts')).toBe('object 42\n');
});
