import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket } from 'node:net';

// Reads `+ <group>` and `- <group>` lines. Its input closes however this process exits; it then kills the remaining
// groups.
const SCRIPT = `
groups=' '
while read -r sign group; do
  case $sign in
    +) groups="$groups-$group " ;;
    -) groups="\${groups%% -$group *} \${groups#* -$group }" ;;
  esac
done
[ "$groups" = ' ' ] || kill -9 $groups`;

let reaper: ChildProcess | undefined;

/** Kills a process group when this process exits, even by SIGKILL, unless the group is released first. */
export function reapLater(group: number): void {
  send(`+ ${group}\n`);
}

/** Unregisters a process group that has exited. */
export function release(group: number): void {
  send(`- ${group}\n`);
}

function send(line: string): void {
  reaper ??= startReaper();
  reaper.stdin?.write(line);
}

/** Neither the reaper nor the pipe to it keeps this process alive. */
function startReaper(): ChildProcess {
  const started = spawn('/bin/sh', ['-c', SCRIPT], { detached: true, stdio: ['pipe', 'ignore', 'ignore'] });
  started.unref();
  (started.stdin as Socket | null)?.unref();
  return started;
}
