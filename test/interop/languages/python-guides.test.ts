import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { inWordsOf } from '../../e2e/documentation/output.ts';
import { type Example, examplesIn } from '../../e2e/documentation/page.ts';
import { runExample } from '../../e2e/documentation/run-example.ts';
import { reeve } from '../../e2e/fleet.ts';
import { programKey } from '../../e2e/program-key.ts';

const repository = fileURLToPath(new URL('../../..', import.meta.url));
const guides = join(repository, 'docs/guides/integrations');
const tools = join(homedir(), '.cache/reeve-python-tools/bin');
const examples = readdirSync(guides)
  .filter((name) => name.startsWith('python'))
  .flatMap((name) => examplesIn(name, readFileSync(join(guides, name), 'utf8')));

describe('the Python guides, in a new virtual environment,', () => {
  let python = '';
  let run: (example: Example) => ReturnType<typeof runExample>;

  beforeAll(async () => {
    const environment = temporaryDirectory();
    python = join(environment, 'bin/python');
    execFileSync(join(tools, 'python'), ['-m', 'venv', '--without-pip', environment]);
    process.env.PATH = `${environment}/bin:${tools}:${process.env.PATH}`;
    const box = ['--port', '0', '--console-port', '0', '--data-dir', join(temporaryDirectory(), 'data')];
    const argv = reeve('up', '--no-history', '--json', '--masters', '1', '--workers', '0', ...box);
    const running = await startProcess(argv, { ready: /"connect".*\n/, readyDeadlineMs: 60_000 });
    const up = JSON.parse(running.stdout) as { readonly connect: string; readonly console: string };
    const link = `${new URL(up.console).origin}/#key=${await programKey(up.connect)}`;
    run = (example) => runExample(example, up.connect, { REEVE_CONSOLE: link, PIP_PYTHON: python });
    const install = examples.find(({ source }) => source.startsWith('pip install')) as Example;
    expect(await run(install)).toMatchObject({ code: 0 });
  }, 120_000);

  test.each(examples.filter(({ output }) => output !== undefined))(
    '$title prints the documented output',
    async (example) => {
      const { code, printed } = await run(example);
      // `--wait` prints this note only if the worker is slow to start.
      const stable = printed.replace(/^task \S+ is waiting: .*\n/gm, '');
      expect(inWordsOf(example.output ?? '', stable)).toBe(example.output);
      expect(code).toBe(0);
    },
    120_000,
  );

  test('pass Pyright in strict mode against the installed wheel', async () => {
    const cwd = temporaryDirectory();
    for (const [name, text] of examples.flatMap(({ files }) => Object.entries(files)))
      writeFileSync(join(cwd, name), text);
    writeFileSync(join(cwd, 'pyrightconfig.json'), JSON.stringify({ typeCheckingMode: 'strict', exclude: ['test_*'] }));
    const pyright = new TestProcess([join(repository, 'node_modules/.bin/pyright'), '--pythonpath', python], { cwd });
    await pyright.exited;
    expect(pyright.stdout).toMatch(/^0 errors, 0 warnings/);
  }, 120_000);
});
