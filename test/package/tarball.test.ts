import { existsSync, readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { eventually, freePort, TestProcess } from '@reeve/testkit';
import { deadLinks } from '../../tools/map-paths.ts';
import { INSTALL_MS_MAX, Installation, pack, ROOT } from './installation.ts';
import { importCsv, installExample, readOutbox } from './saas-example.ts';

jest.setTimeout(120_000);

const REEVE = 'node_modules/.bin/reeve';

const entries = [
  'reeve',
  'reeve/handlers',
  'reeve/http',
  'reeve/outbox',
  'reeve/relay',
  'reeve/testing',
  'reeve/client',
  'reeve/recipes',
  'reeve/configuration',
  'reeve/discovery',
];

describe('the tarball, installed by npm into an empty directory,', () => {
  const user = new Installation();

  beforeAll(async () => {
    await user.install(await pack());
    user.write('tsconfig.json', '{ "compilerOptions": { "experimentalDecorators": true } }');
    user.write(
      'handlers.ts',
      `import { handler } from 'reeve/handlers';
const hundred = (target: object, key: string) => void Reflect.set(target, key, 100);
class Size { @hundred static small: number; }
export const resize = handler({ run: async ({ width }: { width: number }, { attempt }) => ({ width: width + Size.small, attempt }) });
`,
    );
    await user.up('--handlers', './handlers.ts');
  }, INSTALL_MS_MAX);

  test('declares no script that npm would run or warn about', () => {
    const manifest = readFileSync(join(user.directory, 'node_modules/reeve/package.json'), 'utf8');
    const names = Object.keys((JSON.parse(manifest) as { scripts?: object }).scripts ?? {});
    expect(names.filter((name) => ['preinstall', 'install', 'postinstall', 'prepare'].includes(name))).toEqual([]);
  });

  test('runs a command', async () => {
    expect(await user.succeed('npx', 'reeve', 'submit', '--wait', '--', 'echo', 'hello')).toContain('hello');
  });

  test('refuses an old Node.js', async () => {
    const pretend = "data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '24.9.0' })";
    const { code, stderr } = await user.run(
      'node',
      '--import',
      pretend,
      'node_modules/reeve/bin/reeve.js',
      '--version',
    );
    expect([code, stderr]).toEqual([1, 'reeve: Node.js 24.9.0 is too old. Install Node.js 26 or newer.\n']);
  });

  test('opens a SQLite database', async () => {
    // The command creates the database before it connects, so it needs no coordinator.
    const connect = `127.0.0.1:${await freePort()}`;
    const words = ['history', '--data-dir', 'own-history', '--port', '0', '--connect', connect];
    const history = await user.start([REEVE, ...words]);
    const files = ['history.db', 'history.db-wal'].map((name) => join(user.directory, 'own-history', name));
    const hasTables = (file: string) => existsSync(file) && readFileSync(file, 'latin1').includes('reeve_runs');
    await eventually(() => files.some(hasTables), {
      what: 'the tables exist',
      deadlineMs: 60_000,
    });
    history.kill('SIGKILL');
  });

  test('runs a handler in TypeScript', async () => {
    const printed = await user.succeed(REEVE, 'submit', '--wait', '--json', 'resize', '--payload', '{"width":20}');
    expect(JSON.parse(printed)).toMatchObject({ status: { outcome: 'succeeded', result: { width: 120, attempt: 1 } } });
  });

  test('validates a config value against its schema', async () => {
    await user.succeed(REEVE, 'config', 'set', 'limits/customer/atOnce=2');
    const invalid = await user.run(REEVE, 'config', 'set', 'limits/customer/atOnce=many', '--json');
    expect(JSON.parse(invalid.stderr)).toMatchObject({ error: { code: 'value_invalid' } });
  });

  test('names the command that installs an optional library', async () => {
    const words = ['outbox', 'run', 'shop', '--database', 'mysql://127.0.0.1:1/shop'];
    const { code, stderr } = await user.run(REEVE, ...words);
    expect([code !== 0, stderr]).toEqual([true, expect.stringContaining('npm install mysql2')]);
  });

  test.each(['1.1.0', '1.10.0'])('traces through the OpenTelemetry API %s of an application', async (version) => {
    await user.install(`@opentelemetry/api@${version}`);
    const registered = `import { trace } from '@opentelemetry/api';
const context = { traceId: '1'.repeat(32), spanId: '1'.repeat(16), traceFlags: 1 };
const span = { spanContext: () => context, setAttribute() {}, end() {} };
const tracer = { startSpan: (name) => (console.log('span', name), span) };
trace.setGlobalTracerProvider({ getTracer: () => tracer });
const { connect } = await import('reeve');`;
    user.write('traced.mjs', program(registered));
    expect(await user.succeed('node', 'traced.mjs')).toContain('span submit default');
  });

  const program = (head: string) => `${head}
const reeve = await connect();
const task = await reeve.submitCommand(['echo', 'from a program']);
console.log(JSON.stringify(await task.result()));
await reeve.close();
`;

  test('works with import', async () => {
    user.write('program.mjs', program("import { connect } from 'reeve';"));
    expect(await user.succeed('node', 'program.mjs')).toContain('from a program');
  });

  test('works with require', async () => {
    const body = program("const { connect } = require('reeve');").replace('const reeve', '(async () => {\nconst reeve');
    user.write('program.cjs', `${body}})();\n`);
    expect(await user.succeed('node', 'program.cjs')).toContain('from a program');
  });

  test.each(entries)('exports the same names from %s to ESM and CommonJS', async (entry) => {
    user.write('names.mjs', `import * as names from '${entry}'; console.log(Object.keys(names).sort().join());`);
    // Loaders that cannot require ES modules, such as Jest's, get the CommonJS copy.
    user.write('names.cjs', `console.log(Object.keys(require('${entry}')).sort().join());`);
    const asModule = await user.succeed('node', 'names.mjs');
    const copy = await user.succeed('node', '--no-experimental-require-module', 'names.cjs');
    expect(asModule.trim()).not.toBe('');
    expect(copy).toBe(asModule);
  });

  test('installs neither React nor the AI SDK, and loads reeve/ai without them', async () => {
    expect(['react', 'ai'].filter((name) => existsSync(join(user.directory, 'node_modules', name)))).toEqual([]);
    expect(await user.succeed('node', '-p', "typeof require('reeve/ai').durableModel")).toBe('function\n');
  });

  test('runs a handler under test from the CommonJS copy', async () => {
    user.write(
      'unit.cjs',
      "require('reeve/testing').runHandler(() => 1, null).then((run) => console.log(run.outcome));",
    );
    expect(await user.succeed('node', '--no-experimental-require-module', 'unit.cjs')).toBe('succeeded\n');
  });

  describe('has types that', () => {
    test.each([
      ['typescript', 'node16', 'node16'],
      ['typescript', 'nodenext', 'nodenext'],
      ['typescript', 'esnext', 'bundler'],
      ['typescript-5', 'node16', 'node16'],
      // The default of "module": "commonjs", which ignores `exports`. TypeScript 7 has removed it.
      ['typescript-5', 'commonjs', 'node10'],
    ])('%s accepts with module %s and moduleResolution %s', async (compiler, module, resolution) => {
      const imports = entries.map((entry, at) => `import * as entry${at} from '${entry}';`).join('\n');
      const uses = `${entries.map((_, at) => `void entry${at};`).join('\n')}
export const width: Promise<{ readonly taskId: string }> = entry0.connect().then((reeve) => reeve.submit('resize', { width: 1 }));
// @ts-expect-error no such option
void entry0.connect({ conect: 'a typing error' });
`;
      user.write('types.mts', `${imports}\n${uses}`);
      user.write('types.cts', `${imports}\n${uses}`);
      const files = resolution === 'bundler' ? ['types.mts'] : ['types.mts', 'types.cts'];
      const options = [
        '--strict',
        ...(compiler === 'typescript' ? ['--ignoreConfig'] : []),
        '--noEmit',
        '--skipDefaultLibCheck',
        '--target',
        'es2022',
        '--module',
        module,
        '--moduleResolution',
        resolution,
      ];
      const tsc = join(ROOT, 'node_modules', compiler, 'bin/tsc');
      const { code, stdout } = await user.run('node', tsc, ...options, ...files);
      expect({ code, stdout }).toEqual({ code: 0, stdout: '' });
    });
  });

  test('reports its version and includes the licences of bundled libraries', async () => {
    expect(await user.succeed(REEVE, '--version')).toMatch(/^\d+\.\d+\.\d+\n$/);
    expect(await user.succeed('cat', 'node_modules/reeve/dist/THIRD-PARTY-LICENSES.txt')).toContain('preact');
  });
});

describe('examples/saas, with the tarball installed into a copy,', () => {
  const project = new Installation();

  beforeAll(async () => installExample(project, await pack()), INSTALL_MS_MAX);

  test('passes its type check and its own tests', async () => {
    await project.succeed('node', 'node_modules/typescript/bin/tsc');
    expect(await project.succeed('npm', 'test')).toMatch(/pass 5\n.*pass 3\n/s);
  });

  test('imports a CSV file, runs the nightly schedule and shuts down gracefully', async () => {
    await project.up('--handlers', 'src/worker.ts');
    const server = await project.start(['node_modules/.bin/jiti', 'src/server.ts'], /^Listening on/);
    const api = /Listening on (\S+)/.exec(server.stdout)?.[1] ?? '';

    const task = await importCsv(api, 'email;name\r\nada@example.com;Ada\r\nbob;Bob\r\ncy@example.com;Cy\r\n');
    expect(task).toMatchObject({ state: 'succeeded', result: { imported: 2, invalidRows: [2] } });
    await project.succeed(REEVE, 'schedules', 'run', 'nightly-report');
    const isReported = () => readOutbox(project).includes('Users: 2');
    await eventually(isReported, { what: 'the report is sent', deadlineMs: 60_000 });
    expect(await server.stop(30_000)).toMatchObject({ code: 0 });
  });
});

describe('the files of the tarball', () => {
  let files: readonly string[] = [];

  beforeAll(async () => {
    const listed = await new Installation().succeed('tar', '-tzf', await pack());
    files = listed.split('\n').map((path) => path.replace(/^package\//, ''));
  });

  test('include the manual, llms.txt and the examples', () => {
    expect(files).toEqual(expect.arrayContaining(['docs/README.md', 'llms.txt', 'examples/saas/src/onboarding.ts']));
  });

  test('take at most 12.5 MB, and exclude the pages for contributors', () => {
    const bytes = files.filter(Boolean).reduce((sum, path) => sum + statSync(join(ROOT, path)).size, 0);
    expect(bytes).toBeLessThanOrEqual(12.5e6);
    expect(files.filter((path) => /^(docs\/internals|CONTRIBUTING|STYLE|ARCHITECTURE)/.test(path))).toEqual([]);
  });

  test('include nothing that running an example leaves behind', () => {
    const leftovers = /^examples\/.*\/(node_modules\/|(reeve-)?data\/|package-lock)/;
    expect(files.filter((path) => leftovers.test(path))).toEqual([]);
  });

  test('include the target of every relative link in them', () => {
    const pages = files.filter((path) => path.endsWith('.md') || path === 'llms.txt');
    // The two indexes also lead readers of the repository to the contributors' pages.
    const isForContributors = (page: string, link: string) =>
      /^(docs\/)?README.md$/.test(page) && /internals\/|ARCHITECTURE|CONTRIBUTING/.test(link);
    const dead = pages.flatMap((page) => {
      const isPacked = (link: string) =>
        link.startsWith('#') ||
        isForContributors(page, link) ||
        files.includes(posix.join(posix.dirname(page), link.replace(/#.*/, '')));
      const links = deadLinks(readFileSync(join(ROOT, page), 'utf8'), isPacked);
      return links.map(({ path, line }) => `${page}:${line} ${path}`);
    });
    expect(dead).toEqual([]);
  });
});

test('package.json passes publint', async () => {
  const publint = new TestProcess(['node_modules/.bin/publint', '--strict', await pack()], { cwd: ROOT });
  await publint.exited;
  expect(publint.stdout).toContain('All good!');
});
