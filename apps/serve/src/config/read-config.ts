import { dirname, resolve } from 'node:path';
import { usageError } from '@reeve/command/cli-error';
import { readText } from '@reeve/command/input/text-input';
import { readYaml, textBelow } from '@reeve/command/input/yaml';
import { isMap, isScalar, isSeq, LineCounter, type Node, parseDocument } from 'yaml';
import { type Problem, toProblems } from './problems.ts';
import { createJsonSchema, createSchema, type ServeConfig } from './schema.ts';

/** A parsed configuration file. */
export interface ConfigFile {
  readonly config: ServeConfig;
  /** The environment variables that hold its secrets. */
  readonly variables: ReadonlySet<string>;
  /** Returns `FILE:LINE` of a key, or of the nearest key above it that the file has. */
  locate(path: Problem['path']): string;
}

const PROBLEMS_MAX = 20;
const AS_TYPED = textBelow('labels', 'env', 'settings', 'release', 'token', 'name', 'user', 'confirmCluster', 'queues');

/** Reads the configuration file of `reeve serve`. @throws CliError `usage` */
export async function readServeConfig(file: string): Promise<ServeConfig> {
  return (await readConfigFile(file)).config;
}

/** @throws CliError `usage` */
export async function readConfigFile(file: string): Promise<ConfigFile> {
  return parseConfigFile(await readText(file), { file, env: process.env });
}

/** Parses YAML or JSON, and reads the secrets that it names. @throws CliError `usage` that lists all problems */
export function parseConfigFile(
  text: string,
  { file, env }: { readonly file: string; readonly env: NodeJS.ProcessEnv },
): ConfigFile {
  const documents = readYaml(text, { classify: AS_TYPED });
  if ('problem' in documents) throw usageError(`${file}: ${documents.problem}`);
  const given = documents.value.filter((document) => document !== null);
  if (given.length > 1) throw usageError(`${file} has several documents`, 'Remove the "---" lines between them.');
  const variables = new Set<string>();
  const readVariable = (name: string) => {
    variables.add(name);
    return env[name];
  };
  const schema = createSchema({ directory: dirname(resolve(file)), readVariable });
  const locate = (path: Problem['path']) => `${file}:${findLine(text, path)}`;
  const parsed = schema.safeParse(given[0] ?? {});
  if (parsed.success) return { config: parsed.data, variables, locate };
  const lines = toProblems(parsed.error.issues, createJsonSchema())
    .map(({ path, message }) => ({ line: findLine(text, path), text: `${formatPath(path)}: ${message}` }))
    .toSorted((a, b) => a.line - b.line)
    .map((problem) => `${file}:${problem.line}: ${problem.text}`);
  throw usageError(lines.slice(0, PROBLEMS_MAX).join('\n'));
}

function formatPath(path: Problem['path']): string {
  const text = path.map((key) => (typeof key === 'number' ? `[${key}]` : `.${String(key).slice(0, 100)}`)).join('');
  return text.replace(/^\./, '') || 'the file';
}

function findLine(text: string, path: Problem['path']): number {
  const lineCounter = new LineCounter();
  let node: unknown = parseDocument(text.replace(/\r(?!\n)/g, '\n'), { lineCounter, uniqueKeys: false }).contents;
  let offset = 0;
  for (const key of path) {
    const pair = isMap(node) ? node.items.find((one) => isScalar(one.key) && `${one.key.value}` === key) : undefined;
    const item = isSeq(node) && typeof key === 'number' ? node.items[key] : undefined;
    offset = ((pair?.key ?? item) as Node | undefined)?.range?.[0] ?? offset;
    node = pair?.value ?? item;
  }
  return Math.max(1, lineCounter.linePos(offset).line);
}
