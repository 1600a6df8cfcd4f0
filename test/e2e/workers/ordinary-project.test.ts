import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { eventually, startProcess, TestProcess, temporaryDirectory, thisBuild } from '@reeve/testkit';
import { linkModules } from '../documentation/modules.ts';
import { reeve } from '../fleet.ts';

const AUTH = 'digest:root:secret-of-twenty-characters';

const PROJECT = {
  '.env': `GREETING="hello there"\nREEVE_AUTH=${AUTH}\n`,
  'config/base.json': '{ "compilerOptions": { "paths": { "@/*": ["../src/*"] }, "jsxImportSource": "markup" } }',
  'tsconfig.json': '{\n  // Comments and trailing commas are allowed.\n  "extends": "./config/base.json",\n}',
  'node_modules/markup/jsx-runtime.js': "exports.jsx = (tag, { children }) => '<' + tag + '>' + children;",
  'src/bold.tsx': 'export const bold = (text: string) => <b>{text}</b>;',
  'src/italic.tsx': 'export const italic = (text: string) => <i>{text}</i>;',
  'src/handlers.ts': `import { bold } from '@/bold';
import { italic } from './italic.js';
export const render = () => bold(italic(<string>process.env.GREETING)) + (process.env.REEVE_AUTH ?? '');`,
  'producer.ts': `import { connect, runWorker } from 'reeve';
async function main() {
  const worker = await runWorker({ handlers: { double: (n: number) => n * 2 }, queues: ['own'] });
  const reeve = await connect();
  await reeve.schedules.put('yearly', { cron: '0 0 1 1 *', task: { handler: 'double' } });
  const task = await reeve.submit('double', 21, { queue: 'own' });
  console.log(JSON.stringify(await task.result()));
  await Promise.all([reeve.close(), worker.drain()]);
}
void main();`,
};

const project = temporaryDirectory();
const env = { REEVE_CONNECT: '', REEVE_AUTH: AUTH };

function write(name: string, text: string): void {
  mkdirSync(dirname(join(project, name)), { recursive: true });
  writeFileSync(join(project, name), text);
}

async function succeed(argv: readonly string[], cwd = project): Promise<TestProcess> {
  const child = new TestProcess(argv, { cwd, env });
  const { code } = await child.exited;
  expect(code === 0 ? '' : `exit code ${code}: ${child.stderr}`).toBe('');
  return child;
}

beforeAll(async () => {
  linkModules(project);
  for (const [name, text] of Object.entries(PROJECT)) write(name, text);
  const words = ['--port', '0', '--no-console', '--masters', '1', '--workers', '0', '--env-file', '.env', '--json'];
  const up = await startProcess(reeve('up', '--no-history', ...words), {
    cwd: project,
    ready: /"connect"/,
    readyDeadlineMs: 60_000,
  });
  env.REEVE_CONNECT = (JSON.parse(up.stdout) as { connect: string }).connect;
  // From here on, every client needs REEVE_AUTH.
  await succeed(reeve('access', 'grant', 'operator', AUTH));
  await succeed(reeve('access', 'apply'));
}, 120_000);

test('a worker loads tsconfig aliases, TSX and --env-file, and watches an aliased import', async () => {
  const words = ['--handlers', 'src/handlers.ts', '--slots', '1', '--watch', '--env-file', '.env'];
  const argv = reeve('worker', '--connect', env.REEVE_CONNECT, '--json', ...words);
  await startProcess(argv, { cwd: project, ready: /"workerId"/, readyDeadlineMs: 60_000 });
  const render = async () => {
    const { stdout } = await succeed(reeve('submit', 'render', '--wait', '--json'));
    return (JSON.parse(stdout) as { status: { result: string } }).status.result;
  };
  expect(await render()).toBe('<b><i>hello there');

  write('src/bold.tsx', PROJECT['src/bold.tsx'].replaceAll('b>', 'strong>'));
  const isReloaded = async () => (await render()) === '<strong><i>hello there';
  await eventually(isReloaded, { what: 'the worker reloads', deadlineMs: 60_000, intervalMs: 500 });
}, 180_000);

test.each([
  ['cjs', 'producer.cjs'],
  ['esm', 'producer.mjs'],
])(
  'an application that esbuild bundles as %s runs without node_modules, and reads REEVE_AUTH',
  async (format, name) => {
    const out = temporaryDirectory();
    const esbuild = join(thisBuild.directory, 'node_modules/.bin/esbuild');
    const flags = ['--bundle', '--platform=node', '--log-level=error', `--format=${format}`];
    const guide = readFileSync(join(thisBuild.directory, 'docs/guides/integrations/project-setup.md'), 'utf8');
    if (format === 'esm') flags.push(/--banner:js="[^"]+"/.exec(guide)?.[0].replaceAll('"', '') ?? '');
    await succeed([esbuild, 'producer.ts', ...flags, `--outfile=${join(out, name)}`]);
    expect((await succeed([process.execPath, name], out)).stdout).toBe('42\n');
  },
  120_000,
);
