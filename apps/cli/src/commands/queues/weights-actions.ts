import { usageError } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import { localIdentity } from '@reeve/command/input/local-identity';
import type { Column } from '@reeve/command/output/table';
import { showTable } from '@reeve/command/output/table';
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

export async function listWeights(context: Context): Promise<void> {
  const { output, signal } = context;
  const weights = await withReeve(context, (reeve) => reeve.weights.list({ signal }));
  await showTable(output, WEIGHT_COLUMNS, weights);
  if (weights.length === 0)
    output.note('Every tenant has the weight 1. Change that with "reeve weights set TENANT WEIGHT".');
}

export async function listShares(context: Context): Promise<void> {
  const { output, signal } = context;
  const shares = await withReeve(context, (reeve) => reeve.weights.shares({ signal }));
  await showTable(output, SHARE_COLUMNS, shares);
  if (shares.length === 0) output.note('No tasks are running.');
}

export async function setWeight(context: Context, fairnessKey: string, text: string): Promise<void> {
  const { output, signal } = context;
  const weight = Number(text);
  if (!/^(?:\d*\.)?\d+$/.test(text) || !isWeight(weight))
    throw usageError(`Invalid weight ${JSON.stringify(text.slice(0, 200))}`, `Use ${WEIGHT_RULE}.`);
  await withReeve(context, (reeve) => reeve.weights.set(fairnessKey, weight, { by: localIdentity(), signal }));
  await output.show({ fairnessKey, weight }, () => `${fairnessKey}  weight ${weight}`);
}

export async function removeWeight(context: Context, fairnessKey: string): Promise<void> {
  const { output, signal } = context;
  const removed = await withReeve(context, (reeve) =>
    reeve.weights.remove(fairnessKey, { by: localIdentity(), signal }),
  );
  await output.show({ fairnessKey, removed }, () => `${fairnessKey}  ${removed ? 'weight removed' : 'had no weight'}`);
}
