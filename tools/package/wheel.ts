// Builds the wheel of the Python SDK as hatchling does, so that packing needs no Python.
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join, sep } from 'node:path';
import { zipSync } from 'fflate';
import { parse } from 'smol-toml';
import { PackageError } from './package-error.ts';

interface Project {
  readonly name: string;
  readonly version: string;
  readonly description: string;
  readonly readme: string;
  readonly 'requires-python': string;
  readonly license: string;
  readonly 'license-files': readonly string[];
  readonly classifiers: readonly string[];
  readonly 'optional-dependencies': Readonly<Record<string, readonly string[]>>;
}

interface Manifest {
  readonly project: Project;
  readonly tool: { readonly hatch: { readonly build: { readonly targets: { readonly wheel: WheelTarget } } } };
}

interface WheelTarget {
  readonly packages: readonly string[];
  readonly 'core-metadata-version': string;
}

type File = readonly [path: string, content: Buffer];

const FIELDS = [
  'name',
  'version',
  'description',
  'readme',
  'requires-python',
  'license',
  'license-files',
  'classifiers',
  'optional-dependencies',
];
const TAG = 'py3-none-any';
/** A zip file stores local times, so this gives the same bytes in every time zone. */
const ENTRY = { mtime: new Date(2020, 1, 2), os: 3, attrs: 0o100644 * 2 ** 16 };

/** Returns the wheel of the project in this directory. The same sources give the same bytes. */
export function buildWheel(directory: string): { readonly name: string; readonly content: Uint8Array } {
  const read = (path: string) => readFileSync(join(directory, path));
  const { project, tool } = parse(read('pyproject.toml').toString()) as unknown as Manifest;
  const unknown = Object.keys(project).find((field) => !FIELDS.includes(field));
  if (unknown !== undefined) throw new PackageError(`tools/package/wheel.ts does not support project.${unknown}`);
  const target = tool.hatch.build.targets.wheel;
  const stem = `${project.name.replaceAll('-', '_')}-${project.version}`;
  const info = `${stem}.dist-info`;
  const files: readonly File[] = [
    ...target.packages.flatMap((path) => readPackage(join(directory, path))),
    [`${info}/METADATA`, Buffer.from(`${formatMetadata(project, target)}\n${read(project.readme)}`)],
    [`${info}/WHEEL`, Buffer.from(`Wheel-Version: 1.0\nGenerator: reeve\nRoot-Is-Purelib: true\nTag: ${TAG}\n`)],
    ...project['license-files'].map((path): File => [`${info}/licenses/${path}`, read(path)]),
  ];
  const record = Buffer.from(`${files.map(formatRecord).join('')}${info}/RECORD,,\n`);
  const content = zipSync({ ...Object.fromEntries(files), [`${info}/RECORD`]: record }, ENTRY);
  return { name: `${stem}-${TAG}.whl`, content };
}

function readPackage(directory: string): readonly File[] {
  return readdirSync(directory, { encoding: 'utf8', recursive: true })
    .filter((path) => /\.(py|pyi|typed)$/.test(path) && statSync(join(directory, path)).isFile())
    .map((path) => path.replaceAll(sep, '/'))
    .sort()
    .map((path) => [`${basename(directory)}/${path}`, readFileSync(join(directory, path))]);
}

function formatMetadata(project: Project, target: WheelTarget): string {
  const lines = [
    `Metadata-Version: ${target['core-metadata-version']}`,
    `Name: ${project.name}`,
    `Version: ${project.version}`,
    `Summary: ${project.description}`,
    `License-Expression: ${project.license}`,
    ...project['license-files'].map((path) => `License-File: ${path}`),
    ...project.classifiers.map((classifier) => `Classifier: ${classifier}`),
    `Requires-Python: ${project['requires-python']}`,
    ...Object.entries(project['optional-dependencies']).flatMap(([extra, requirements]) => [
      `Provides-Extra: ${extra}`,
      ...requirements.map((requirement) => `Requires-Dist: ${requirement}; extra == '${extra}'`),
    ]),
    'Description-Content-Type: text/markdown',
  ];
  return `${lines.join('\n')}\n`;
}

function formatRecord([path, content]: File): string {
  return `${path},sha256=${createHash('sha256').update(content).digest('base64url')},${content.length}\n`;
}
