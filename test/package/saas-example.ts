import { cpSync, readFileSync, realpathSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { eventually } from '@reeve/testkit';
import { type Installation, ROOT } from './installation.ts';

const LOCAL_FILES = new Set(['node_modules', 'package-lock.json', 'data', 'reeve-data']);

/** Linked from the checkout, because downloading it takes longer than the tests. */
const LINKED = ['typescript'];

type Dependencies = Readonly<Record<string, string>>;

/** Copies examples/saas into `project`, and installs its dependencies with `tarball` as Reeve. */
export async function installExample(project: Installation, tarball: string): Promise<void> {
  const source = join(ROOT, 'examples/saas');
  cpSync(source, project.directory, { recursive: true, filter: (path) => !LOCAL_FILES.has(basename(path)) });
  const text = readFileSync(join(source, 'package.json'), 'utf8');
  const { devDependencies, ...manifest } = JSON.parse(text) as Record<'dependencies' | 'devDependencies', Dependencies>;
  const all = Object.entries({ ...manifest.dependencies, ...devDependencies, reeve: `file:${tarball}` });
  const dependencies = Object.fromEntries(all.filter(([name]) => !LINKED.includes(name)));
  project.write('package.json', JSON.stringify({ ...manifest, dependencies }));
  await project.succeed('npm', 'install', '--prefer-offline', '--no-audit', '--no-fund');
  for (const [name] of all.filter(([name]) => LINKED.includes(name))) {
    symlinkSync(realpathSync(join(ROOT, 'node_modules', name)), join(project.directory, 'node_modules', name));
  }
}

/** Uploads a CSV file to the example's API, and returns its task once that has finished. */
export async function importCsv(api: string, body: string): Promise<unknown> {
  const accepted = await fetch(`${api}/imports`, { method: 'POST', headers: { 'content-type': 'text/csv' }, body });
  const { taskId } = (await accepted.json()) as { taskId: string };
  const readFinished = async () => {
    const task = (await (await fetch(`${api}/tasks/${taskId}`)).json()) as { state: string };
    return ['succeeded', 'failed'].includes(task.state) && task;
  };
  return eventually(readFinished, { what: 'the import finishes', deadlineMs: 60_000 });
}

/** The emails that the example has sent. */
export function readOutbox(project: Installation): string {
  return readFileSync(join(project.directory, 'data/outbox.jsonl'), 'utf8');
}
