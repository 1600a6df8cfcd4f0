import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { startProcess, TestkitError, temporaryDirectory } from '@reeve/testkit';
import { ForeignCases, requireFiles } from '../foreign-cases.ts';
import { type Served, ServerUnderTest } from '../server-under-test.ts';

const JARS = '/usr/share/java';
const names = ['zookeeper', 'zookeeper-jute', 'curator-client', 'curator-framework', 'curator-recipes'];
const jars = [...names, 'curator-x-discovery', 'jackson-databind', 'jackson-core', 'guava', 'slf4j-api', 'slf4j-nop'];
const here = fileURLToPath(new URL('.', import.meta.url));
const sources = readdirSync(here)
  .filter((name) => name.endsWith('.java'))
  .map((name) => `${here}${name}`);

/** The class path of ZooKeeper and Curator. */
export const classPath = jars.map((name) => `${JARS}/${name}.jar`).join(':');

/** Small heap and minimal JIT, for short-lived programs. */
export const javaFlags = ['-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Xshare:auto'];

/**
 * The groups of Java cases. Cases with faults stop the server and run one at a time; the others run concurrently.
 * `ensemble` starts with leader faults.
 */
export type CaseGroup = 'calm' | 'faults' | 'ensemble' | 'sasl';

/** Maps file name prefixes to groups. All other files are `calm`. */
const GROUP_BY_FILE_PREFIX: Readonly<Record<string, CaseGroup>> = {
  Fault: 'faults',
  Ensemble: 'ensemble',
  Sasl: 'sasl',
};

/** Lists the case names of a group. */
export function casesOf(chapter: CaseGroup): readonly string[] {
  const chapters = chapter === 'ensemble' ? ['faults', 'ensemble'] : [chapter];
  const texts = sources.filter((file) => chapters.includes(chapterOf(file))).map((file) => readFileSync(file, 'utf8'));
  return texts.flatMap((text) => [...text.matchAll(/cases\.add(?:Flood)?\("([^"]+)"/g)].map(([, name = '']) => name));
}

function chapterOf(file: string): CaseGroup {
  return GROUP_BY_FILE_PREFIX[/(\w+)Cases\.java$/.exec(file)?.[1] ?? ''] ?? 'calm';
}

/**
 * Checks that Java and the jars are installed.
 *
 * @throws TestkitError `not_installed`
 */
export function requireJava(): void {
  const packages = 'default-jdk-headless libzookeeper-java libcurator-recipes-java libcurator-discovery-java';
  requireFiles(packages, '/usr/bin/javac', ...classPath.split(':'));
}

/**
 * Compiles the cases into a directory that is deleted after the test file.
 *
 * @throws TestkitError `process_failed`
 */
export async function compileCases(): Promise<string> {
  const classes = temporaryDirectory();
  const flags = javaFlags.map((flag) => `-J${flag}`);
  const javac = await startProcess([
    'javac',
    ...flags,
    '-nowarn',
    '-proc:none',
    '-d',
    classes,
    '-cp',
    classPath,
    ...sources,
  ]);
  const { code } = await javac.exited;
  if (code !== 0) throw new TestkitError({ code: 'process_failed' }, `the cases do not compile:\n${javac.stderr}`);
  return classes;
}

export interface CaseGroupOptions {
  readonly chapter: CaseGroup;
  readonly engine: Served;
  /** The directory that `compileCases` returned. */
  readonly classes: string;
  /** Java system properties. */
  readonly properties?: readonly string[];
}

/** Starts a group of cases against a server or an ensemble. */
export function startCaseGroup({ chapter, engine, classes, properties = [] }: CaseGroupOptions): Promise<ForeignCases> {
  const { address } = new ServerUnderTest(engine);
  const flags = [...javaFlags, ...properties.map((property) => `-D${property}`)];
  const argv = ['java', ...flags, '-cp', `${classes}:${classPath}`, 'interop.Main', chapter, address];
  return ForeignCases.start({ argv, engine });
}
