import { formatZxid } from '@reeve/base';
import { sleep, timeoutSignal } from '@reeve/base/timers';
import { CliError, refusal } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { clientTls } from '@reeve/command/input/tls-files';
import type { Output } from '@reeve/command/output/output';
import type { Column } from '@reeve/command/output/table';
import { renderTable } from '@reeve/command/output/table';
import { type Comparison, compareReplicas } from '@reeve/console/compare-replicas';
import { type EnsembleView, hasStoppedOverData, parseAddresses, queryEnsemble } from '@reeve/console/ensemble';

const TIMEOUT_MS = 600_000;
/** A leader that differs resigns during the comparison. This is how long the others get to elect a new one. */
const ELECTION = { polls: 20, pollMs: 500 } as const;

export interface RawCompare {
  readonly timeout?: number;
}

type ComparedMember = Comparison['members'][number];

/** The result of `reeve coordinator compare`. */
interface ComparisonView extends Comparison {
  readonly status: 'same' | 'different' | 'incomplete';
  /** The members in `--connect` that have stopped serving because their data differs. */
  readonly stopped: readonly { readonly address: string; readonly message: string }[];
}

const VERDICTS: Readonly<Record<ComparedMember['verdict'], string>> = {
  agrees: 'agrees with the other members that were compared',
  differs: 'differs from the majority, and has stopped serving',
  disputed: 'has its own data, which differs from that of another member; there is no majority',
  absent: 'not compared: it has stopped, or is down or behind',
};

/** `reeve coordinator compare`. */
export async function showComparison(context: Context, { timeout = TIMEOUT_MS }: RawCompare): Promise<ExitCode> {
  const deadline = timeoutSignal(timeout);
  const view = await compare(context, AbortSignal.any([context.signal, deadline])).catch((error: unknown) => {
    if (!deadline.aborted) throw error;
    const facts = { code: 'deadline_exceeded', advice: 'Raise --timeout.' } as const;
    throw new CliError(facts, 'The comparison has not finished in time');
  });
  await context.output.show(view, () => formatComparison(view, context.output));
  return view.status === 'same' ? EXIT_CODES.ok : EXIT_CODES.failed;
}

async function compare({ settings }: Context, signal: AbortSignal): Promise<ComparisonView> {
  const { tls } = clientTls(settings.tls);
  for (let pollsLeft = 0; ;) {
    const ensemble = await queryEnsemble(settings.connect, tls);
    const leader = ensemble.members.find(({ address }) => address === ensemble.leader);
    if (leader === undefined && pollsLeft === 0) throw noLeader();
    if (leader?.role === 'standalone') throw refusal('A single coordinator has no replicas to compare');
    if (leader !== undefined && leader.canCompare !== true) throw unsupported(leader.address);
    const [address] = leader === undefined ? [] : parseAddresses(leader.address);
    const result = address === undefined ? undefined : await compareReplicas(address, { tls, signal });
    if (typeof result === 'object') return toComparisonView(result, await queryEnsemble(settings.connect, tls));
    pollsLeft = result === 'leader_changed' ? ELECTION.polls : pollsLeft - 1;
    await sleep(ELECTION.pollMs, { signal });
  }
}

function toComparisonView(comparison: Comparison, { members }: Pick<EnsembleView, 'members'>): ComparisonView {
  const stopped = members
    .filter(hasStoppedOverData)
    .map(({ address, obstacle }) => ({ address, message: obstacle?.message ?? '' }));
  const verdicts = new Set(comparison.members.map(({ verdict }) => verdict));
  const isDisputed = members.some(({ mismatch }) => mismatch !== undefined) && verdicts.has('absent');
  const isDifferent = stopped.length > 0 || isDisputed || verdicts.has('differs') || verdicts.has('disputed');
  const otherwise = verdicts.has('absent') ? 'incomplete' : 'same';
  return { status: isDifferent ? 'different' : otherwise, ...comparison, stopped };
}

function formatComparison(view: ComparisonView, output: Pick<Output, 'colors' | 'width'>): string {
  const { colors } = output;
  const at = `at zxid ${formatZxid(view.zxid)}`;
  const stopped = view.stopped.map(({ address }) => address).join(', ');
  const difference =
    stopped === ''
      ? 'the members do not have the same data, or did not when all were last compared'
      : `${stopped} had other data than the rest, and stopped serving`;
  const summaries = {
    same: `${colors.green('same')}: all ${view.members.length} members have the same data ${at}`,
    different: `${colors.red('different')}: ${difference}`,
    incomplete: `${colors.yellow('incomplete')}: not every member could be compared ${at}`,
  };
  const columns: readonly Column<ComparedMember>[] = [
    { head: 'ID', text: ({ id }) => String(id), align: 'right' },
    { head: 'DIGEST', text: ({ digest }) => digest ?? '-' },
    { head: 'RESULT', text: describeVerdict },
  ];
  const advice = view.stopped.map(({ address, message }) => `${address}: ${message}.`);
  return [summaries[view.status], renderTable(columns, view.members, output), ...advice].join('\n\n');
}

function describeVerdict({ verdict, isCopy }: ComparedMember): string {
  if (!isCopy || verdict === 'differs') return VERDICTS[verdict];
  return verdict === 'disputed'
    ? "differs from another member, and may have copied a leader's damage"
    : "has copied a leader's data, and so does not count";
}

function noLeader(): CliError {
  const advice = 'List every member in --connect, and check them with "reeve coordinator status".';
  return new CliError({ code: 'unreachable', advice }, 'No leader is reachable');
}

function unsupported(leader: string): CliError {
  const message = `The leader ${leader} cannot compare replicas: it runs Apache ZooKeeper`;
  return refusal(message);
}
