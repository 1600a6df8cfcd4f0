import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeTemporaryDirectory } from '@reeve/worker/temporary-directory';

/**
 * PID 1 of a container inherits every orphaned process and must reap it, or it stays a zombie. Node.js only reaps its
 * own children, so Reeve runs below a small reaper.
 */

const SHELL = '/bin/sh';
const FORWARDED_SIGNALS = ['TERM', 'INT', 'HUP'] as const;

/**
 * A waiting shell reaps every child, and waits again when a signal interrupts it. A shell redirects the standard input
 * of a background command to /dev/null before it applies redirections, so the input is saved on descriptor 3 first.
 */
const SHELL_SCRIPT = `
exec 3<&0
"$@" <&3 3<&- & child=$!
exec 3<&- </dev/null
for name in ${FORWARDED_SIGNALS.join(' ')}; do trap "kill -$name $child" $name; done
while wait $child; code=$?; kill -0 $child 2>/dev/null; do :; done
wait $child; late=$?
[ $late = 127 ] || code=$late
exit $code`;

/** Reads the credentials from a temporary directory, deletes it, and runs the command. */
const READ_AUTH_SCRIPT = 'REEVE_AUTH=$(cat "$0/auth"); rm -r "$0"; export REEVE_AUTH; exec "$@"';

/** Replaces this process with a reaper that runs the same command. Returns only if there is no shell. */
export function moveBelowReaper(): void {
  if (!existsSync(SHELL)) return;
  const { REEVE_AUTH, ...env } = process.env;
  const prefix = REEVE_AUTH === undefined ? [] : passAuthInFile(REEVE_AUTH);
  const command = [...prefix, process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  process.execve?.(SHELL, [SHELL, '-c', SHELL_SCRIPT, SHELL, ...command], env);
}

/**
 * Tasks could read the reaper's environment for as long as it lives, so credentials bypass it in a file. Returns the
 * words that go before the command.
 */
function passAuthInFile(auth: string): readonly string[] {
  const directory = makeTemporaryDirectory('reeve-');
  writeFileSync(join(directory, 'auth'), auth, { mode: 0o600 });
  return [SHELL, '-c', READ_AUTH_SCRIPT, directory];
}
