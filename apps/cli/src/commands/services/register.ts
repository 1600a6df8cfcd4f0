import { messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { untilAborted } from '@reeve/command/processes/interruptible';
import {
  type Check,
  commandCheck,
  endpointOf,
  httpCheck,
  Registration,
  type RegistrationEvent,
  type RegistrationOptions,
  tcpCheck,
} from '@reeve/discovery';
import type { Address } from '../../input/address.ts';
import { parseAddress } from '../../input/address.ts';
import { defined } from '../../input/defined.ts';
import type { Pairs } from '../../input/pairs.ts';
import { PROBE_FORMS } from '../../input/probe-forms.ts';
import { type RunningCommand, runCommand } from '../../processes/run-command.ts';
import type { RawStart } from '../../processes/start-service.ts';
import { servicesRoot, withSessions } from './sessions.ts';

/** Print a notice if registration takes longer than this. */
const NOTICE_AFTER_MS = 1_000;
const GRACE_MS = 5_000;

/** Parsed options of `reeve service register`. */
export interface RawRegister extends RawStart {
  readonly address?: Address;
  readonly sslPort?: number;
  readonly id?: string;
  readonly meta?: Pairs;
  readonly label?: Pairs;
  readonly weight?: number;
  readonly uriSpec?: string;
  readonly probe?: string;
  readonly probeInterval?: number;
  readonly probeTimeout?: number;
  readonly grace?: number;
  readonly sessionTimeout?: number;
}

export async function registerInstance(context: Context, name: string, raw: RawRegister): Promise<ExitCode> {
  const { line } = context;
  const { grace: graceMs = GRACE_MS } = raw;
  const options = toRegistrationOptions(context, name, raw);
  const work = async (registration: Registration) => {
    const running = line === undefined ? undefined : await runCommand(line, instanceEnvironment(registration));
    try {
      return await keepRegistered(context, { registration, running, graceMs });
    } finally {
      await registration.stop();
      await running?.end({ graceMs });
    }
  };
  return withSessions(context, (sessions) => work(new Registration(sessions, options)), {
    sessionTimeoutMs: raw.sessionTimeout,
    start: raw,
  });
}

interface RegisteredInstance {
  readonly registration: Registration;
  readonly running: RunningCommand | undefined;
  readonly graceMs: number;
}

/**
 * Keeps the instance registered until the command exits. On a stop signal, drains it while the command keeps running.
 */
async function keepRegistered(
  context: Context,
  { registration, running, graceMs }: RegisteredInstance,
): Promise<ExitCode> {
  const commandEnded = new AbortController();
  void running?.ended.then(() => commandEnded.abort());
  const { promise: lost, reject } = Promise.withResolvers<never>();
  registration.events.subscribe((event) => {
    void printEvent(context, registration, event, running);
    if (event.kind === 'lost') reject(event.cause);
  });
  lost.catch(() => undefined);
  const end = AbortSignal.any([context.stop, commandEnded.signal]);
  const stillWaiting = setTimeout(() => context.output.note(waitingNote(registration)), NOTICE_AFTER_MS);
  try {
    await registration.start({ signal: end });
  } catch (error) {
    if (!end.aborted) throw error;
  } finally {
    clearTimeout(stillWaiting);
  }
  await Promise.race([untilAborted(end), lost]);
  if (!commandEnded.signal.aborted) await registration.drain({ graceMs, signal: commandEnded.signal });
  if (running === undefined) return EXIT_CODES.ok;
  return commandEnded.signal.aborted && !context.stop.aborted ? running.ended : EXIT_CODES.interrupted;
}

function waitingNote({ instance }: Registration): string {
  return `Not registered yet: another session may still hold id ${instance.id}, or the coordinator is unreachable.`;
}

/** Prints to standard output, or to standard error when a user command owns standard output. */
async function printEvent(
  { output }: Context,
  { instance }: Registration,
  event: RegistrationEvent,
  running: RunningCommand | undefined,
): Promise<void> {
  const text = `${instance.service}: ${formatEvent(event, instance)}`;
  if (running !== undefined) output.note(text);
  else if (event.kind !== 'lost') await output.show({ ...withMessage(event), instance, at: Date.now() }, () => text);
}

function withMessage(event: RegistrationEvent): object {
  return 'cause' in event ? { ...event, cause: messageOf(event.cause) } : event;
}

function formatEvent(event: RegistrationEvent, instance: Registration['instance']): string {
  switch (event.kind) {
    case 'registered':
      return `registered ${endpointOf(instance)} as ${instance.id}`;
    case 'interrupted':
      return 'registration interrupted; retrying';
    case 'state':
      return event.cause === undefined ? event.state : `${event.state}: ${messageOf(event.cause)}`;
    case 'lost':
      return 'lost';
  }
}

function instanceEnvironment({ instance }: Registration): Readonly<Record<string, string>> {
  return {
    REEVE_SERVICE: instance.service,
    REEVE_INSTANCE: instance.id,
    REEVE_ADDRESS: endpointOf(instance),
  };
}

function toRegistrationOptions({ settings, output }: Context, name: string, raw: RawRegister): RegistrationOptions {
  const { address: own, probe, probeInterval, probeTimeout } = raw;
  if (own === undefined)
    throw usageError(
      '--address is required',
      'Pass the address at which clients reach the instance: --address HOST:PORT.',
    );
  if (probe === undefined && (probeInterval ?? probeTimeout) !== undefined) {
    output.note('Warning: --probe-interval and --probe-timeout have no effect without --probe.');
  }
  const probing =
    probe === undefined
      ? undefined
      : { check: probeCheck(probe, own), ...defined({ intervalMs: probeInterval, timeoutMs: probeTimeout }) };
  return {
    ...own,
    service: name,
    root: servicesRoot(settings),
    id: raw.id,
    sslPort: raw.sslPort,
    metadata: raw.meta,
    labels: raw.label,
    weight: raw.weight,
    uriSpec: raw.uriSpec,
    probe: probing,
  };
}

/**
 * Parses `--probe`.
 *
 * @param own the address of the instance, used by a bare `tcp`
 */
function probeCheck(text: string, own: Address): Check {
  if (/^https?:\/\//.test(text) && URL.canParse(text)) return httpCheck(text);
  if (text === 'tcp') return tcpCheck({ host: own.address, port: own.port });
  if (text.startsWith('tcp://')) {
    const { address, port } = parseAddress(text.slice('tcp://'.length));
    return tcpCheck({ host: address, port });
  }
  const line = text.startsWith('cmd:') ? text.slice('cmd:'.length).trim() : '';
  if (line !== '') return commandCheck(['/bin/sh', '-c', line]);
  throw usageError('Invalid --probe value', `Use ${PROBE_FORMS}.`);
}
