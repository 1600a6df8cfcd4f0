import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';

/** As for scp and rsync, a colon before the first slash marks a remote place. So do the backslashes of a Windows share. */
const REMOTE = process.platform === 'win32' ? /^(?![a-z]:|\\)[^/\\]+:/i : /^[^/]+:|^\\\\/;

/** Refuses an address such as `user@host:/backups`, which would become a local directory of that name. @throws CliError `usage` */
export function requireLocalPath(path: string, subject: string): void {
  if (!REMOTE.test(path)) return;
  // The address may contain a password, so the message does not quote it.
  throw usageError(
    `${subject} must be on this machine; got a remote address, such as HOST:PATH or a URL`,
    'Mount the remote directory, and give its path. If a local name has a colon, start the path with "./".',
  );
}

/** Applies `requireLocalPath` to each option and argument of a command that is declared as `<directory>`. */
export function requireLocalDirectories(command: Command): void {
  const options = command.options
    .filter(({ flags }) => flags.endsWith('<directory>'))
    .map((option) => [option.long, command.getOptionValue(option.attributeName())]);
  const positionals = command.registeredArguments.flatMap((argument, at) =>
    argument.name() === 'directory' ? [['The directory', command.args[at]]] : [],
  );
  for (const [subject, value] of [...options, ...positionals])
    if (typeof value === 'string') requireLocalPath(value, subject);
}
