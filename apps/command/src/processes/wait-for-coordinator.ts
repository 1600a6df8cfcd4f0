import { CodedError, codeOf } from '@reeve/base';
import { CliError } from '../cli-error.ts';
import type { Diagnosis } from '../connection-diagnosis.ts';
import type { Settings } from '../settings.ts';

/** The coordinator address and how long to wait for it. */
export interface ConnectTarget extends Pick<Settings, 'connect' | 'tls'> {
  /** If set, retry for `waitMs` during a leader election, and call `onWait` once. */
  readonly election?: { readonly waitMs: number; readonly onWait: (why: Diagnosis) => void };
}

/**
 * Runs `start` and replaces a connection failure with a diagnosis. Takes a callback so that this module does not import
 * the client, which commands that never connect should not load.
 */
export async function withConnectionDiagnosis<T>(target: ConnectTarget, start: () => Promise<T>): Promise<T> {
  const { election } = target;
  const giveUpAt = performance.now() + (election?.waitMs ?? 0);
  for (let tries = 1; ; tries += 1) {
    try {
      return await start();
    } catch (error) {
      const reason = findConnectionError(error);
      if (reason === undefined) throw error;
      if (reason.code === 'auth_failed') throw refused(target.connect, reason.text, error);
      const { diagnoseConnection } = await import('../connection-diagnosis.ts');
      const why = await diagnoseConnection(target, reason.text);
      const isTransient = why.cause === 'no_quorum' || why.cause === 'too_busy';
      if (!isTransient || performance.now() > giveUpAt) throw unreachable(why, error);
      if (tries === 1) election?.onWait(why);
    }
  }
}

/** Returns the connection error, or undefined for any other error. */
function findConnectionError(error: unknown): { readonly code: string; readonly text: string } | undefined {
  // The connection error may be nested as a cause.
  for (let at = error; at instanceof CodedError; at = at.cause) {
    const { code, facts } = at;
    const isOfConnection = code === 'unreachable' || code === 'auth_failed';
    if (isOfConnection && 'reason' in facts) return { code, text: String(facts.reason) };
  }
  return undefined;
}

function unreachable({ message, advice }: Diagnosis, cause: unknown): CliError {
  return new CliError({ code: 'unreachable', advice }, message, { cause });
}

function refused(connect: string, reason: string, cause: unknown): CliError {
  const advice = 'Credentials come from --auth or REEVE_AUTH, such as sasl:user:password.';
  const code = codeOf(cause) === 'refused' ? 'refused' : 'auth_failed';
  const facts = { code, advice } as const;
  return new CliError(facts, `Authentication with the coordinator at ${connect} failed: ${reason}`, { cause });
}
