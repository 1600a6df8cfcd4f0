import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathWithReeve, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { transform } from '@swc/core';
import { linkModules } from './modules.ts';
import type { Example } from './page.ts';

/** Deadline for one example, generous enough for a loaded machine. */
const EXAMPLE_MS_MAX = 60_000;

/** An example's exit code, and its standard output and error interleaved. */
export interface ExampleResult {
  readonly code: number | null;
  readonly printed: string;
}

/**
 * Runs an example in a fresh project with its page's files, against the coordinator at `address`.
 *
 * @param variables environment variables that earlier steps of the page set
 */
export async function runExample(
  example: Example,
  address: string,
  variables: Readonly<Record<string, string>> = {},
): Promise<ExampleResult> {
  const cwd = temporaryDirectory();
  linkModules(cwd);
  for (const [name, content] of Object.entries(example.files)) writeFileSync(join(cwd, name), content);
  const { signal, printed, code } = await run(await prepare(example, cwd), cwd, {
    ...variables,
    REEVE_CONNECT: address,
    TZ: 'UTC',
    REEVE_ROOT: '/reeve',
    NO_COLOR: '1',
    PATH: pathWithReeve(),
  });
  const late = signal === 'SIGKILL' ? `(killed after ${EXAMPLE_MS_MAX} ms)\n` : '';
  return { code, printed: printed + late };
}

async function prepare({ language, source, files }: Example, directory: string): Promise<readonly string[]> {
  if (language === 'sh') {
    writeFileSync(join(directory, 'example.sh'), source);
    return ['bash', join(directory, 'example.sh')];
  }
  for (const [name, text] of Object.entries(files))
    if (name.endsWith('.ts')) writeFileSync(join(directory, name.replace(/ts$/, 'js')), await compile(text));
  writeFileSync(join(directory, 'example.mjs'), await compile(withConnection(source)));
  return [process.execPath, join(directory, 'example.mjs')];
}

/** An example may use decorators, which Node.js cannot load, and import the TypeScript files of its page. */
async function compile(source: string): Promise<string> {
  const { code } = await transform(source, {
    filename: 'example.ts',
    jsc: { target: 'es2023', parser: { syntax: 'typescript', decorators: true } },
    module: { type: 'es6' },
  });
  return code.replace(/(from ['"]\.\/[\w-]+)\.ts(?=['"])/g, '$1.js');
}

/** Snippets without imports use the `reeve` connection that the manual's introduction defines. */
function withConnection(source: string): string {
  if (source.startsWith('import ')) return source;
  return `import { connect } from 'reeve';\nconst reeve = await connect();\n${source}await reeve.close();\n`;
}

async function run(argv: readonly string[], cwd: string, env: Readonly<Record<string, string>>) {
  // With a socket as its input, `bash -c` may read ~/.bashrc, which can put other programs first on the PATH.
  const child = new TestProcess(['bash', '--norc', '-c', 'exec "$@" 2>&1', 'bash', ...argv], { cwd, env });
  const late = setTimeout(() => child.kill('SIGKILL'), EXAMPLE_MS_MAX);
  const { code, signal } = await child.exited;
  clearTimeout(late);
  return { code, signal, printed: normalise(child.stdout) };
}

/** Strips trailing spaces and adds a final newline, as in a code block. */
function normalise(printed: string): string {
  return printed.replace(/[ \t]+$/gm, '').replace(/[^\n]$/, '$&\n');
}
