import { messageOf } from '@reeve/base';
import { type Context, type ReportedChange, withClient, withoutNamespace } from '@reeve/command/context';
import { EXIT_CODES } from '@reeve/command/exit-codes';
import { localIdentity } from '@reeve/command/input/local-identity';
import { toReport } from '@reeve/command/report-error';
import { recordEvents } from '@reeve/operations/audit/write-audit';
import { type AuditEvent, toOutcome } from '@reeve/tasks/audit';
import type { Command } from 'commander';
import type { Work } from '../commands/action.ts';
import { FILTER_OPTIONS } from '../commands/tasks/filter-options.ts';
import type { AuditedCommand } from './audited-commands.ts';

interface Invocation {
  readonly path: string;
  readonly command: Command;
  readonly audited: AuditedCommand;
}

type Ending = Pick<AuditEvent, 'outcome' | 'reason'>;

/** Runs a command that changes something, and records it in the audit log, also if it fails or is interrupted. */
export async function runAudited(invocation: Invocation, context: Context, work: Work): ReturnType<Work> {
  const { dryRun, wait } = invocation.command.opts();
  if (dryRun === true) return work(context);
  const changes: ReportedChange[] = [];
  const record = async (ending: Ending) => {
    const own = invocation.audited.isClusterWide ? withoutNamespace(context) : context;
    const byRoot = Map.groupBy(changes, ({ root }) => root);
    await store(own, own.settings.root, listEvents(invocation, byRoot.get(undefined) ?? [], ending));
    for (const [root, parts] of byRoot) {
      if (root === undefined) continue;
      const effects = parts.flatMap(({ effect }) => (effect ? [{ ...describeCall(invocation), ...effect }] : []));
      await store(own, root, [...(root === own.settings.root ? [] : listEvents(invocation, [], {})), ...effects]);
    }
  };
  try {
    const exitCode = await work({ ...context, onChange: (change) => void changes.push(change) });
    // A non-zero exit code does not show that nothing changed: it may come from a wait after the change, or from a
    // partial change.
    await record(exitCode ? { outcome: 'unknown', reason: `exit_${exitCode}` } : {});
    return exitCode;
  } catch (error) {
    const { code, exitCode } = toReport(error);
    const wasAttempted = changes.length > 0 || (exitCode !== EXIT_CODES.usage && code !== 'unreachable');
    const ending = toEnding(error);
    if (wasAttempted) await record(wait && ending.outcome === 'failed' ? { ...ending, outcome: 'unknown' } : ending);
    throw error;
  }
}

function toEnding(error: unknown): Ending {
  const isDenied = Object(Object(error).facts).reason === 'no_auth';
  const reason = isDenied ? 'no_auth' : toReport(error).code;
  return { outcome: toOutcome(reason), reason };
}

function describeCall({ path }: Invocation) {
  return { by: localIdentity(), unverified: true, call: `reeve ${path}` } as const;
}

function listEvents(invocation: Invocation, changes: readonly ReportedChange[], ending: Ending) {
  const { command, audited } = invocation;
  const { action, kind, bulk, options = [], describe } = audited;
  const raw = command.opts();
  const pick = (names: readonly string[]) => Object.fromEntries(names.map((name) => [name, raw[name]]));
  const { names: described, about: extra } = describe?.(command.processedArgs) ?? {};
  const names = described ?? [command.processedArgs[0] ?? []].flat().map(String);
  const about = { ...pick(options), ...extra };
  const event = { ...describeCall(invocation), action, about };
  if (bulk !== undefined && names.length === 0) {
    // A bulk command that has reported no change found no tasks or was not confirmed, so there is nothing to record.
    if (changes.length === 0 && ending.outcome === undefined) return [];
    const selection = { filter: pick(FILTER_OPTIONS), ...pick(['all', 'limit']), tasks: changes[0]?.tasks };
    return [{ ...event, ...ending, action: bulk, about: { ...about, ...selection } }];
  }
  const each = changes.map(({ name, error }) => ({ name, ending: error === undefined ? {} : toEnding(error) }));
  const objects = each.length > 0 ? each : names.map((name) => ({ name, ending }));
  if (kind === undefined || objects.length === 0) return [{ ...event, ...ending }];
  return objects.map((one) => ({ ...event, ...one.ending, object: `${kind}:${one.name}` }));
}

async function store(context: Context, root: string, events: readonly AuditEvent[]): Promise<void> {
  if (events.length === 0) return;
  // Use a fresh stop signal, so that Ctrl-C does not skip the entry of a change that has taken effect.
  const own = { ...context, stop: new AbortController().signal };
  const problem = await withClient(own, (client) => recordEvents(client, root, events)).then(
    (isStored) => (isStored ? undefined : 'the coordinators have not accepted its entry'),
    messageOf,
  );
  if (problem !== undefined && events.some(({ outcome }) => outcome === undefined))
    context.output.note(`Warning: the audit log lacks this change: ${problem}`);
}
