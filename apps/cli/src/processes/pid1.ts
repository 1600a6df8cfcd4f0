import { spawn } from 'node:child_process';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { makeTemporaryDirectory } from '@reeve/worker/temporary-directory';

/*
 * Process 1 of a container inherits each process whose parent has ended, and must take note of its end: it is a zombie
 * until then. Node does that for its own children alone. So something that does it for all runs between process 1 and us.
 */

const SHELL = '/bin/sh';
const PASSED_ON = ['TERM', 'INT', 'HUP'] as const;

/** A shell that waits takes note of every end. When a signal has interrupted it, it waits again. */
const SHELL_SCRIPT = `
"$@" <&0 & child=$!
for name in ${PASSED_ON.join(' ')}; do trap "kill -$name $child" $name; done
while wait $child; code=$?; kill -0 $child 2>/dev/null; do :; done
wait $child; late=$?
[ $late = 127 ] || code=$late
exit $code`;

/** The system call prctl, and what makes a process inherit orphans in the place of process 1 (linux/prctl.h). */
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
for my $name (qw(${PASSED_ON.join(' ')})) { $SIG{$name} = sub { kill $name, $child } }
while ((my $pid = wait) > 0) { exit($? & 127 ? 128 + ($? & 127) : $? >> 8) if $pid == $child }`;

/** Takes the secret out of a directory that goes with it, and runs the command. */
const TAKING_SCRIPT = 'REEVE_AUTH=$(cat "$0/auth"); rm -r "$0"; export REEVE_AUTH; exec "$@"';

/** What a program of a newer Node can do: become another one. */
type Replaceable = NodeJS.Process & {
  readonly execve?: (file: string, argv: readonly string[], env: NodeJS.ProcessEnv) => never;
};

/**
 * Runs this same command below a process that buries the dead. Resolves with its exit code; with `undefined` where nothing
 * is there that could do so.
 */
export async function runBelowReaper(): Promise<number | undefined> {
  const { command, env, discard } = handOver([process.execPath, ...process.execArgv, ...process.argv.slice(1)]);
  const { execve } = process as Replaceable;
  if (execve !== undefined && existsSync(SHELL)) {
    execve.call(process, SHELL, [SHELL, '-c', SHELL_SCRIPT, SHELL, ...command], env);
  }
  const prctl = PRCTL[process.arch];
  const code = prctl && (await runBelowPerl(['-e', PERL_SCRIPT, String(prctl), ...command], env));
  if (code === undefined) discard();
  return code;
}

/** A command, and an environment for whoever runs it. */
interface HandedOver {
  readonly command: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** To be called when nobody runs it. */
  discard(): void;
}

/** The environment of whoever buries the dead can be read for as long as it lives: a secret goes past it, by a file. */
function handOver(command: readonly string[]): HandedOver {
  const { REEVE_AUTH, ...env } = process.env;
  if (REEVE_AUTH === undefined || !existsSync(SHELL)) return { command, env: process.env, discard: () => {} };
  const directory = makeTemporaryDirectory('reeve-');
  writeFileSync(join(directory, 'auth'), REEVE_AUTH, { mode: 0o600 });
  const discard = () => rmSync(directory, { recursive: true });
  return { command: [SHELL, '-c', TAKING_SCRIPT, directory, ...command], env, discard };
}

function runBelowPerl(argv: readonly string[], env: NodeJS.ProcessEnv): Promise<number | undefined> {
  const perl = spawn('perl', argv, { stdio: 'inherit', env });
  for (const name of PASSED_ON) process.on(`SIG${name}`, () => perl.kill(`SIG${name}`));
  return new Promise((resolve) => {
    // There is none.
    perl.once('error', () => resolve(undefined));
    perl.once('exit', (code, signal) => resolve(code ?? 128 + constants.signals[signal ?? 'SIGKILL']));
  });
}
