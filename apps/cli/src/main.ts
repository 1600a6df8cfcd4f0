#!/usr/bin/env node
import { readFileSync } from 'node:fs';
import { stopSignal } from '@reeve/command/processes/stop-signal';
import { cacheCompiledCode } from './processes/compile-cache.ts';
import { exitWhenFlushed } from './processes/exit-when-flushed.ts';
import { redactSecrets } from './processes/redact-secrets.ts';

redactSecrets();
const stop = stopSignal();
// The reader of a help text may close the pipe early.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
});
const argv = process.argv.slice(2);
const { version } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as Package;
if (argv[0] === '--version' || argv[0] === '-V') process.stdout.write(`${version}\n`);
else process.exitCode = await main();
// The IPC channel to the parent must not keep the process alive.
process.channel?.unref();
exitWhenFlushed(process, stop);

/** Imports the program lazily, so that `--version` stays fast. */
async function main(): Promise<number> {
  if (process.pid === 1) (await import('./processes/pid1.ts')).moveBelowReaper();
  cacheCompiledCode(import.meta.dirname);
  const { run } = await import('./program.ts');
  return run(argv, { version, stop });
}

interface Package {
  readonly version: string;
}
