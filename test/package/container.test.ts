import { cpSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { TestProcess, temporaryDirectory } from '@reeve/testkit';
import { INSTALL_MS_MAX, ROOT } from './installation.ts';

const read = (name: string) => readFileSync(join(ROOT, 'deploy/docker', name), 'utf8');

/** The instructions of the Dockerfile, without comments. */
const instructions = read('Dockerfile')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'))
  .map((line) => [line.slice(0, line.indexOf(' ')), line.slice(line.indexOf(' ') + 1)] as const);

/** A build stage: its root directory and its working directory. */
interface Stage {
  readonly root: string;
  directory: string;
}

/** Docker is rarely available where tests run, so a directory stands in for each image's root. */
async function build(): Promise<Stage & { readonly settings: ReadonlyMap<string, string> }> {
  const stages = new Map<string, Stage>();
  const settings = new Map<string, string>();
  let stage: Stage = { root: '', directory: '' };
  for (const [word, rest] of instructions) {
    if (word === 'FROM') {
      stage = { root: temporaryDirectory(), directory: '/' };
      for (const folder of ['usr/local/bin', 'opt']) mkdirSync(join(stage.root, folder), { recursive: true });
      stages.set(/ AS (\S+)$/.exec(rest)?.[1] ?? 'last', stage);
    } else if (word === 'WORKDIR') {
      stage.directory = rest;
      mkdirSync(join(stage.root, rest), { recursive: true });
    } else if (word === 'COPY') {
      const [, from, source = '', target = ''] = /^(?:--from=(\S+) )?(\S+) (\S+)$/.exec(rest) ?? [];
      const origin = from === undefined ? ROOT : (stages.get(from)?.root ?? '');
      const folder = target.startsWith('/') ? stage.root : join(stage.root, stage.directory);
      const to = target.endsWith('/') ? join(folder, target, source) : join(folder, target);
      cpSync(join(origin, source), to, { recursive: true, verbatimSymlinks: true });
    } else if (word === 'RUN') await run(stage, rest);
    else settings.set(word, rest);
  }
  return { ...stage, settings };
}

async function run({ root, directory }: Stage, line: string): Promise<string> {
  // The user "node" does not exist outside the image.
  const here = line.replaceAll(/(?<= )\/(?=opt|usr|data)/g, `${root}/`).replace('-o node -g node', '');
  const env = { PATH: `${root}/usr/local/bin:${process.env.PATH}`, npm_config_prefer_offline: 'true' };
  const shell = new TestProcess(['sh', '-c', here], { cwd: join(root, directory), env });
  const { code } = await shell.exited;
  if (code !== 0) throw new Error(`${line}: exit code ${code}\n${shell.stdout}${shell.stderr}`);
  return shell.stdout;
}

test(
  'the Dockerfile builds an image that runs reeve as a non-root user',
  async () => {
    const image = await build();
    const words = JSON.parse(image.settings.get('ENTRYPOINT') ?? '[]') as readonly string[];
    const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { version: string };
    expect(await run(image, [...words, '--version'].join(' '))).toBe(`${version}\n`);
    expect(await run(image, 'readlink -f "$(command -v reeve)"')).toBe(`${image.root}/opt/reeve/bin/reeve.js\n`);
    expect(image.settings.get('USER')).toBe('node');
  },
  INSTALL_MS_MAX,
);

test('the Docker build context contains exactly the files that the Dockerfile copies', () => {
  const copied = instructions.flatMap(([word, rest]) => (word === 'COPY' && !rest.startsWith('--from') ? rest : []));
  const admitted = read('Dockerfile.dockerignore').trim().split('\n');
  expect(admitted.toSorted()).toEqual(['*', ...copied.map((rest) => `!${rest.split(' ')[0]}`)].toSorted());
});
