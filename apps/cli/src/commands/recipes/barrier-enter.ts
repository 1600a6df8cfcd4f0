import { codeOf } from '@reeve/base';
import type { Client } from '@reeve/client';
import { CliError, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { DoubleBarrier } from '@reeve/recipes';
import { servicePath } from '../../input/service-name.ts';
import { runGated } from '../../processes/gated-command.ts';
import { withClientUntilStopped } from '../../processes/until-stopped.ts';
import type { RawLockOptions } from './lock-options.ts';
import { gracePeriodMs, toSessionOptions } from './run-locked.ts';

/** Parsed options of `reeve barrier enter`. */
export interface RawEnter extends Pick<RawLockOptions, 'timeout' | 'sessionTimeout' | 'grace'> {
  readonly members: number;
}

interface EnterLine {
  readonly name: string;
  readonly raw: RawEnter;
}

export async function enterBarrier(context: Context, name: string, raw: RawEnter): Promise<ExitCode> {
  if (context.line?.length === 0) throw usageError('Missing command after "--"');
  const path = servicePath(context.settings.root, 'barriers', name);
  const work = async (client: Client) => {
    const barrier = new DoubleBarrier(client, { path, members: raw.members });
    return runInside(context, barrier, { name, raw }).finally(() => barrier.stop());
  };
  return withClientUntilStopped(context, work, toSessionOptions(raw));
}

async function runInside(context: Context, barrier: DoubleBarrier, { name, raw }: EnterLine): Promise<ExitCode> {
  const { stop, line } = context;
  try {
    await barrier.enter({ signal: stop, timeoutMs: raw.timeout });
  } catch (error) {
    if (stop.aborted) return EXIT_CODES.interrupted;
    if (codeOf(error) !== 'deadline_exceeded') throw error;
    throw new CliError({ code: 'not_obtained' }, `Timed out waiting for ${raw.members} members at barrier "${name}"`);
  }
  if (line === undefined) return EXIT_CODES.ok;
  const graceMs = gracePeriodMs(raw);
  // Session expiry does not stop the command. The other members stop waiting for it, which `leave` reports.
  const lost = new AbortController().signal;
  const end = await runGated({ line, env: {}, lost, stop, graceMs, lostGraceMs: () => graceMs });
  if (end.by === 'stop') return EXIT_CODES.interrupted;
  return leave(context, barrier, end.exitCode);
}

async function leave({ stop, output }: Context, barrier: DoubleBarrier, exitCode: ExitCode): Promise<ExitCode> {
  try {
    await barrier.leave({ signal: stop });
    return exitCode;
  } catch (error) {
    if (stop.aborted) return EXIT_CODES.interrupted;
    if (codeOf(error) !== 'session_over') throw error;
    output.note('The session expired before the command finished, so the other members did not wait for it.');
    return exitCode;
  }
}
