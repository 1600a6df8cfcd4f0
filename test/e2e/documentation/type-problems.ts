import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { formatSchema } from '@reeve/relay/schema';
import { TestProcess, temporaryDirectory } from '@reeve/testkit';
import { linkModules } from './modules.ts';
import type { Example } from './page.ts';

const repository = fileURLToPath(new URL('../../..', import.meta.url));
const nodeTypes = { types: ['node'], typeRoots: [join(repository, 'node_modules/@types')] };

/** Type-checks the TypeScript examples and files, and returns the compiler's errors. */
export async function typeProblems(examples: readonly Example[]): Promise<string> {
  const child = new TestProcess([join(repository, 'node_modules/.bin/tsc'), '-p', writeProject(examples)], {});
  const { code } = await child.exited;
  return code === 0 ? child.stdout : `${child.stdout}exit code ${code}`;
}

/** Writes each example to a file named after its title. */
function writeProject(all: readonly Example[]): string {
  const project = temporaryDirectory();
  linkModules(project);
  const settings = {
    extends: join(repository, 'tsconfig.base.json'),
    compilerOptions: {
      noEmit: true,
      noUnusedLocals: false,
      composite: false,
      declaration: false,
      declarationMap: false,
      ...nodeTypes,
    },
    include: ['*.ts'],
  };
  writeFileSync(join(project, 'tsconfig.json'), JSON.stringify(settings));
  writeFileSync(join(project, 'globals.d.ts'), "declare const reeve: import('reeve').Reeve;");
  // The outbox guide has its reader generate this file.
  writeFileSync(join(project, 'reeve-outbox.ts'), formatSchema('drizzle'));
  for (const [name, text] of all.flatMap(({ files }) => Object.entries(files)))
    writeFileSync(join(project, name), text);
  for (const { title, source } of all.filter(({ language }) => language === 'ts')) {
    writeFileSync(join(project, `${title.replace(/[^\w.-]+/g, '_')}.ts`), source);
  }
  return project;
}
