import { spawn } from 'node:child_process';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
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

/** The number of the prctl system call by architecture. PR_SET_CHILD_SUBREAPER is from linux/prctl.h. */
const PRCTL: Partial<Record<NodeJS.Architecture, number>> = {
  x64: 157,
  arm64: 167,
  riscv64: 167,
  ppc64: 171,
  s390x: 172,
};
const SET_CHILD_SUBREAPER = 36;

const PERL_SCRIPT = `
syscall(shift, ${SET_CHILD_SUBREAPER}, 1, 0, 0, 0);
my $child = fork;
exec { $ARGV[0] } @ARGV if !$child;
for my $name (qw(${FORWARDED_SIGNALS.join(' ')})) { $SIG{$name} = sub { kill $name, $child } }
while ((my $pid = wait) > 0) { exit($? & 127 ? 128 + ($? & 127) : $? >> 8) if $pid == $child }`;

/** Reads the credentials from a temporary directory, deletes it, and runs the command. */
const READ_AUTH_SCRIPT = 'REEVE_AUTH=$(cat "$0/auth"); rm -r "$0"; export REEVE_AUTH; exec "$@"';

/** `process.execve` exists since Node.js 22.15. */
type ProcessWithExecve = NodeJS.Process & {
  readonly execve?: (file: string, argv: readonly string[], env: NodeJS.ProcessEnv) => never;
};

/**
 * Runs this command again below a reaper. Resolves with its exit code, or with undefined if neither a shell nor Perl is
 * available.
 */
export async function runBelowReaper(): Promise<number | undefined> {
  const { command, env, discard } = withoutAuthInEnvironment([
    process.execPath,
    ...process.execArgv,
    ...process.argv.slice(1),
  ]);
  const { execve } = process as ProcessWithExecve;
  if (execve !== undefined && existsSync(SHELL)) {
    execve.call(process, SHELL, [SHELL, '-c', SHELL_SCRIPT, SHELL, ...command], env);
  }
  const prctl = PRCTL[process.arch];
  const code = prctl && (await runBelowPerl(['-e', PERL_SCRIPT, String(prctl), ...command], env));
  if (code === undefined) discard();
  return code;
}

/** The command and environment for the reaper to run. */
interface ReaperCommand {
  readonly command: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** Cleans up if no reaper could be started. */
  discard(): void;
}

/** Tasks could read the reaper's environment for as long as it lives, so credentials bypass it in a file. */
function withoutAuthInEnvironment(command: readonly string[]): ReaperCommand {
  const { REEVE_AUTH, ...env } = process.env;
  if (REEVE_AUTH === undefined || !existsSync(SHELL)) return { command, env: process.env, discard: () => {} };
  const directory = makeTemporaryDirectory('reeve-');
  writeFileSync(join(directory, 'auth'), REEVE_AUTH, { mode: 0o600 });
  const discard = () => rmSync(directory, { recursive: true });
  return { command: [SHELL, '-c', READ_AUTH_SCRIPT, directory, ...command], env, discard };
}

function runBelowPerl(argv: readonly string[], env: NodeJS.ProcessEnv): Promise<number | undefined> {
  const perl = spawn('perl', argv, { stdio: 'inherit', env });
  for (const name of FORWARDED_SIGNALS) process.on(`SIG${name}`, () => perl.kill(`SIG${name}`));
  return new Promise((resolve) => {
    // Perl is not installed.
    perl.once('error', () => resolve(undefined));
    perl.once('exit', (code, signal) => resolve(code ?? 128 + constants.signals[signal ?? 'SIGKILL']));
  });
}
