import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { INSTALL_MS_MAX, Installation, pack, ROOT } from './installation.ts';

const LIBRARIES = [
  ...['common', 'core', 'testing'].map((name) => `@nestjs/${name}@11`),
  ...['reflect-metadata@0.2', 'rxjs@7', 'jest@30', 'ts-jest@29', '@types/jest@30', 'typescript@5.9'],
];

/** The settings of a project that Nest's CLI has generated. */
const JEST = { testRegex: '.*\\.spec\\.ts$', transform: { '^.+\\.(t|j)s$': 'ts-jest' }, testTimeout: 120_000 };
const COMPILER = {
  module: 'nodenext',
  target: 'es2023',
  isolatedModules: true,
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
};

const SPEC = `import { Test } from '@nestjs/testing';
import { durableHandler, Reeve } from 'reeve';
import { ReeveModule } from 'reeve/nestjs';
import { runHandler, startReeve } from 'reeve/testing';
import { AppModule, Mailer, MailProcessor, SignupService } from './app.module';

test('a mock replaces the client', async () => {
  const submit = jest.fn();
  const module = await Test.createTestingModule({ imports: [AppModule] }).overrideProvider(Reeve).useValue({ submit }).compile();
  module.get(SignupService).signUp('ada');
  expect(submit.mock.calls[0][1]).toEqual({ to: 'ada' });
});

test('a durable handler runs without a server', async () => {
  const answer = durableHandler({ name: 'answer', run: (_, { step }) => step('ask', () => 42) });
  expect(await runHandler(answer, null)).toMatchObject({ outcome: 'succeeded', result: 42 });
});

test('a processor runs on a real cluster', async () => {
  const cluster = await startReeve();
  const imports = [ReeveModule.forRoot({ connect: cluster.connect })];
  const module = await Test.createTestingModule({ imports, providers: [Mailer, MailProcessor, SignupService] }).compile();
  await module.init();
  expect(await (await module.get(SignupService).signUp('ada')).result()).toBe('sent to ada');
  await module.close();
  await cluster.stop();
});
`;

test(
  "the guide's NestJS application is tested with Jest in its default mode",
  async () => {
    const user = new Installation();
    user.write('package.json', JSON.stringify({ jest: JEST }));
    user.write('tsconfig.json', JSON.stringify({ compilerOptions: COMPILER }));
    const guide = readFileSync(join(ROOT, 'docs/guides/integrations/nestjs.md'), 'utf8');
    user.write('app.module.ts', /```typescript app\.module\.ts\n(.*?)```/s.exec(guide)?.[1] ?? '');
    user.write('app.spec.ts', SPEC);
    await user.install(await pack(), ...LIBRARIES);
    const report = await user.succeed('node_modules/.bin/jest', '--json', '--outputFile=report.json');
    expect([report, JSON.parse(readFileSync(join(user.directory, 'report.json'), 'utf8'))]).toMatchObject([
      report,
      { numPassedTests: 3, numFailedTests: 0 },
    ]);
  },
  INSTALL_MS_MAX,
);
