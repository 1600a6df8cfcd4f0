import { CodedError, codeOf } from '@reeve/base';
import { CliError } from '../cli-error.ts';
import { type NoSession, whyNoSession } from '../connection-diagnosis.ts';
import { EXIT_CODES } from '../exit-codes.ts';
import type { Settings } from '../settings.ts';

/** Where somebody connects, and how patient that is. */
export interface Reach extends Pick<Settings, 'connect' | 'tls'> {
  /** Called while the coordinators elect a leader: whoever waits for that is told so. It then tries again in this time. */
  readonly election?: { readonly waitMs: number; readonly onWait: (why: NoSession) => void };
}

/**
 * Starts something that connects, and names the cause as everywhere when there is no session. Whoever may be started so
 * is not imported here: a command that connects to nobody is not to wait for it.
 */
export async function reach<T>(place: Reach, start: () => Promise<T>): Promise<T> {
  const { election } = place;
  const giveUpAt = performance.now() + (election?.waitMs ?? 0);
  for (let tries = 1; ; tries += 1) {
    try {
      return await start();
    } catch (error) {
      const reason = reasonOf(error);
      if (reason === undefined) throw error;
      if (reason.code === 'auth_failed') throw refused(place.connect, reason.text, error);
      const why = await whyNoSession(place, reason.text);
      const mayPass = why.cause === 'no_quorum' || why.cause === 'too_busy';
      if (!mayPass || performance.now() > giveUpAt) throw unreachable(why, error);
      if (tries === 1) election?.onWait(why);
    }
  }
}

/** Why a connection failed; `undefined` when it is another failure. */
function reasonOf(error: unknown): { readonly code: string; readonly text: string } | undefined {
  // What failed below another error may say more.
  for (let at = error; at instanceof CodedError; at = at.cause) {
    const { code, facts } = at;
    const isOfConnection = code === 'unreachable' || code === 'auth_failed';
    if (isOfConnection && 'reason' in facts) return { code, text: String(facts.reason) };
  }
  return undefined;
}

/** The coordinators open no session. */
function unreachable({ message, advice }: NoSession, cause: unknown): CliError {
  return new CliError({ code: 'unreachable', exitCode: EXIT_CODES.unreachable, advice }, message, { cause });
}

function refused(connect: string, reason: string, cause: unknown): CliError {
  const advice = 'Say who you are with --auth or REEVE_AUTH, such as sasl:user:password.';
  const code = codeOf(cause) === 'refused' ? 'refused' : 'auth_failed';
  const facts = { code, exitCode: EXIT_CODES.refused, advice } as const;
  return new CliError(facts, `the coordinator at ${connect} does not let you in: ${reason}`, { cause });
}
