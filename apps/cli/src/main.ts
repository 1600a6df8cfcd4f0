#!/usr/bin/env node
import { readFileSync } from 'node:fs';
import { setTimeout } from '@reeve/base/timers';
import { hideSecrets } from './processes/redact-secrets.ts';
import { stopSignal } from './processes/stop-signal.ts';

/** How long the process may live on after its command has ended, milliseconds: to write out what it has said. */
const LINGER_MS = 500;

hideSecrets();
const stop = stopSignal();
// Whoever reads a help text may have seen enough of it.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
});
const argv = process.argv.slice(2);
const { version } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as Package;
if (argv[0] === '--version' || argv[0] === '-V') process.stdout.write(`${version}\n`);
else process.exitCode = await obey();
// Nobody tells a process any more whose command has ended.
process.channel?.unref();
// What is left then, such as a connection that cannot be closed, keeps nobody waiting.
setTimeout(() => process.exit(), LINGER_MS).unref();

/** Does what the command line says. A question for the version waits for nothing of this. */
async function obey(): Promise<number> {
  const code = process.pid === 1 ? await (await import('./processes/pid1.ts')).runBelowReaper() : undefined;
  if (code !== undefined) return code;
  const { run } = await import('./program.ts');
  return run(argv, { version, stop });
}

interface Package {
  readonly version: string;
}
