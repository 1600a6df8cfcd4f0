import { usageError } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { localIdentity } from '@reeve/command/input/local-identity';
import { type Column, renderTable } from '@reeve/command/output/table';
import type { SlotShare, TenantWeight } from '@reeve/sdk';
import { isWeight, WEIGHT_RULE } from '@reeve/tasks';

const WEIGHT_COLUMNS: readonly Column<TenantWeight>[] = [
  { head: 'TENANT', text: ({ fairnessKey }) => fairnessKey },
  { head: 'WEIGHT', text: ({ weight }) => String(weight), align: 'right' },
];

const SHARE_COLUMNS: readonly Column<SlotShare>[] = [
  { head: 'QUEUE', text: ({ queue }) => queue },
  { head: 'TENANT', text: ({ fairnessKey = '(none)' }) => fairnessKey },
  { head: 'WEIGHT', text: ({ weight }) => String(weight), align: 'right' },
  { head: 'RUNNING', text: ({ running }) => String(running), align: 'right' },
  { head: 'SHARE', text: ({ running, total }) => `${Math.round((100 * running) / total)}%`, align: 'right' },
];

export async function listWeights(context: Context): Promise<ExitCode> {
  const { output, signal } = context;
  const weights = await withReeve(context, (reeve) => reeve.weights.list({ signal }));
  if (output.format === 'json') for (const weight of weights) await output.json(weight);
  else if (weights.length > 0) await output.line(renderTable(WEIGHT_COLUMNS, weights, output));
  else output.note('Every tenant has the weight 1. Change that with "reeve weights set TENANT WEIGHT".');
  return EXIT_CODES.ok;
}

export async function listShares(context: Context): Promise<ExitCode> {
  const { output, signal } = context;
  const shares = await withReeve(context, (reeve) => reeve.weights.shares({ signal }));
  if (output.format === 'json') for (const share of shares) await output.json(share);
  else if (shares.length > 0) await output.line(renderTable(SHARE_COLUMNS, shares, output));
  else output.note('No tasks are running.');
  return EXIT_CODES.ok;
}

export async function setWeight(context: Context, fairnessKey: string, text: string): Promise<ExitCode> {
  const { output, signal } = context;
  const weight = Number(text);
  if (!/^(?:\d*\.)?\d+$/.test(text) || !isWeight(weight))
    throw usageError(`Invalid weight ${JSON.stringify(text.slice(0, 200))}`, `Use ${WEIGHT_RULE}.`);
  await withReeve(context, (reeve) => reeve.weights.set(fairnessKey, weight, { by: localIdentity(), signal }));
  await output.show({ fairnessKey, weight }, () => `${fairnessKey}  weight ${weight}`);
  return EXIT_CODES.ok;
}

export async function removeWeight(context: Context, fairnessKey: string): Promise<ExitCode> {
  const { output, signal } = context;
  const removed = await withReeve(context, (reeve) =>
    reeve.weights.remove(fairnessKey, { by: localIdentity(), signal }),
  );
  await output.show({ fairnessKey, removed }, () => `${fairnessKey}  ${removed ? 'weight removed' : 'had no weight'}`);
  return EXIT_CODES.ok;
}
