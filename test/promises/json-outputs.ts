import { join } from 'node:path';
import { startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../e2e/fleet.ts';
import { releasedDirectory } from './releases.ts';

/** A command and its arguments. `$task` is the most recently submitted task. */
type Line = readonly [command: string, given: string];

/** Groups run concurrently. The lines of a group run in order. */
const GROUPS: readonly (readonly Line[])[] = [
  [
    ['schedules put', 'nightly --cron @daily nobody'],
    ['schedules run', 'nightly'],
    ['schedules backfill', 'nightly --from 2026-01-01 --to 2026-01-02'],
    ['schedules list', ''],
    ['schedules get', 'nightly'],
    ['schedules next', 'nightly'],
    ['schedules pause', 'nightly'],
    // A paused schedule always reports a reason, regardless of timing.
    ['schedules put', 'nightly --cron @daily nobody'],
    ['schedules resume', 'nightly'],
    ['schedules delete', 'nightly'],
    ['submit', 'fail --wait'],
    ['submit', 'add --payload {"a":1,"b":2} --wait'],
    ['submit', 'nobody'],
    ['tasks list', ''],
    ['tasks get', '$task'],
    ['status', ''],
    ['tasks cancel', '$task --wait-timeout 20s'],
    ['tasks watch', '$task'],
    ['tasks get', '$task'],
    ['tasks retry', '$task'],
    ['tasks get', 'none'],
    ['workers', ''],
    ['masters', ''],
  ],
  [
    ['config set', 'a/b=1 --author ada --comment first'],
    ['config set', 'a/b=2'],
    ['config get', 'a/b'],
    ['config list', ''],
    ['config history', 'a/b'],
    ['config rollback', 'a/b'],
    ['config schema set', 'a/b {"type":"integer"}'],
    ['config schema list', ''],
    ['config schema get', 'a/b'],
    ['config set', 'a/b=3 --share 50%'],
    ['config rollout status', ''],
    ['config rollout followers', ''],
    ['config rollout complete', 'a'],
    ['config delete', 'a/b'],
  ],
  [
    ['znode create', '/z x'],
    ['znode set', '/z y'],
    ['znode get', '/z'],
    ['znode ls', '/'],
    ['znode tree', '/z'],
    ['znode export', '/z'],
    ['znode export', '/z --out $files/znodes'],
    ['znode import', '$files/znodes --into /copy'],
    ['znode delete', '/z'],
    ['coordinator inspect', '--data-dir $files/data --path /z'],
    ['queue put', 'mail x'],
    ['queue ls', ''],
    ['queue ls', 'mail'],
    ['queue stats', 'mail'],
    ['queue take', 'mail'],
  ],
  [
    ['coordinator status', ''],
    ['coordinator backup', '--data-dir $files/data --out $files/backup'],
    ['coordinator restore', `--from ${releasedDirectory}/2649407/backup.reeve --data-dir $files/restored`],
    ['coordinator inspect', '--data-dir $files/restored --tree --path /plain'],
  ],
];

/** Returns the fields that each command prints with `--json`. */
export async function jsonOutputs(): Promise<ReadonlyMap<string, readonly string[]>> {
  const files = temporaryDirectory();
  const handlers = join(releasedDirectory, 'handlers.mjs');
  const box = ['--port', '0', '--data-dir', join(files, 'data'), '--masters', '1', '--workers', '1'];
  const up = await startProcess(reeve('up', '--json', ...box, '--handlers', handlers), {
    ready: /"connect".*\n/,
    readyDeadlineMs: 60_000,
  });
  const { connect } = JSON.parse(up.stdout) as { connect: string };
  const ran = await Promise.all(GROUPS.map((lines) => runAll(lines, { files, connect })));
  await up.stop(20_000);
  const printed = new Map([['reeve up --json', up.stdout]]);
  for (const [name, text] of ran.flat()) printed.set(name, (printed.get(name) ?? '') + text);
  return new Map([...printed].map(([name, text]) => [name, fieldsOfLines(text)]));
}

async function runAll(lines: readonly Line[], { files, connect }: Record<'files' | 'connect', string>) {
  const printed: (readonly [name: string, text: string])[] = [];
  let task = '';
  for (const [command, given] of lines) {
    const words = `${command} ${given}`.replace('$task', task).replaceAll('$files', files).trim().split(' ');
    const child = new TestProcess(reeve(...words, '--json'), { env: { REEVE_CONNECT: connect } });
    await child.exited;
    if (command === 'submit') task = (JSON.parse(child.stdout) as { taskId: string }).taskId;
    if (child.stdout !== '') printed.push([`reeve ${command} --json`, child.stdout]);
    else printed.push(['reeve … --json, when it fails', child.stderr]);
  }
  return printed;
}

function fieldsOfLines(ndjson: string): readonly string[] {
  const lines = ndjson.split('\n').filter((line) => line !== '');
  return [...new Set(lines.flatMap((line) => fieldsOf(JSON.parse(line))))];
}

/** Lists each field of a JSON value with its type: `tasks[].state:string`. */
export function fieldsOf(value: unknown, path = ''): readonly string[] {
  if (Array.isArray(value)) return [`${path}[]`, ...value.flatMap((one) => fieldsOf(one, `${path}[]`))];
  if (typeof value !== 'object' || value === null) return [`${path}:${value === null ? 'null' : typeof value}`];
  return Object.entries(value).flatMap(([name, field]) => {
    const called = path === '' ? name : `${path}.${name}`;
    const isObject = typeof field === 'object' && field !== null && !Array.isArray(field);
    return [...(isObject ? [`${called}:object`] : []), ...fieldsOf(field, called)];
  });
}
