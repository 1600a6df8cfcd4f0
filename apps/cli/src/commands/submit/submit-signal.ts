import { usageError } from '@reeve/command/cli-error';
import { readPayload } from '@reeve/command/input/json-input';
import { localIdentity } from '@reeve/command/input/local-identity';
import type { Reeve, TaskHandle, TaskRequest } from '@reeve/sdk';
import { Option } from 'commander';
import { defined } from '../../input/defined.ts';

/** Parsed `--signal*` options of `reeve submit`. */
export interface RawSubmitSignal {
  readonly signal?: string;
  readonly signalPayload?: string;
  readonly signalId?: string;
}

export function signalFlags(): readonly Option[] {
  return [
    new Option('--signal <name>', 'Signal for the durable task that holds the --unique key, or else for the new task'),
    new Option('--signal-payload <json>', 'Payload of the signal: JSON, @FILE, or - for standard input'),
    new Option('--signal-id <id>', 'Id of the signal; repeating the command with it sends nothing'),
  ];
}

/** Returns the function that submits the task with its signal, or undefined without `--signal`. @throws CliError `usage` */
export async function readSubmitSignal(
  raw: RawSubmitSignal & { readonly payload?: string },
  request: TaskRequest,
): Promise<((reeve: Reeve) => Promise<TaskHandle>) | undefined> {
  const { signal: name, signalPayload, signalId: id } = raw;
  if (name === undefined) {
    if ((signalPayload ?? id) === undefined) return undefined;
    throw usageError('The --signal-* options require a signal', 'Add --signal NAME.');
  }
  if (!('handler' in request)) throw usageError('--signal applies only to durable handlers, not to commands');
  if (request.unique === undefined) throw usageError('--signal requires a deduplication key', 'Add --unique KEY.');
  if (signalPayload === '-' && raw.payload === '-')
    throw usageError('Only one of --payload and --signal-payload can read standard input');
  const { handler, payload, ...options } = request;
  const sent =
    signalPayload === undefined ? undefined : await readPayload(signalPayload, process.stdin, '--signal-payload');
  const by = localIdentity();
  const { withSender } = await import('@reeve/sdk/following');
  const signal = withSender({ name, payload: sent, by, ...defined({ id }) }, { source: 'cli', by });
  return (reeve) => reeve.submit(handler, payload, { ...options, signal });
}
