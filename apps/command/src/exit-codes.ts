/** Process exit codes. They are part of the public interface. */
export const EXIT_CODES = {
  ok: 0,
  /** A task did not succeed, or a check failed. */
  failed: 1,
  /** Invalid arguments, payload or input file. */
  usage: 2,
  /** The task or other resource does not exist. */
  notFound: 3,
  /** No coordinator is reachable. */
  unreachable: 4,
  /** The request was valid but refused: the task has already finished, or the id or port is in use. */
  refused: 5,
  /** A lock, lease or session was lost before the command finished. */
  lost: 6,
  /** A wait timed out. */
  timedOut: 124,
  /** The user command is not executable, as in shells. */
  notExecutable: 126,
  /** The user command was not found, as in shells. */
  commandNotFound: 127,
  /** Ctrl-C. */
  interrupted: 130,
} as const;

/** One of `EXIT_CODES`, or the exit code of a user command. */
export type ExitCode = number;
