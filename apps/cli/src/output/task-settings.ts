import type { Detail } from '@reeve/command/output/details';
import { count, describeWork, formatRequirements } from '@reeve/command/output/format';
import type { TaskSpec } from '@reeve/sdk';
import { formatResources, NEEDS_MAX, parseResources } from '@reeve/tasks/resources';
import { findFanOutKind } from '@reeve/tasks/task';

/** The step of a fan-out as it is stored. Any part may be missing in a task that was written by hand. */
interface StoredStep {
  readonly task?: Pick<TaskSpec, 'on' | 'memoryMb'> & {
    readonly needs?: Readonly<Record<string, unknown>>;
    readonly argv?: readonly string[];
    readonly shell?: string;
  };
  readonly each?: { readonly $shards?: number };
  readonly parallel?: number;
}

/** Lists what a task requires of its worker. For shards or a broadcast, lists how each part runs. */
export function listDemands(
  spec: Pick<TaskSpec, 'work' | 'on' | 'memoryMb' | 'needs' | 'pinnedTo' | 'event'>,
): readonly Detail[] {
  const { work } = spec;
  const kind = findFanOutKind(work);
  if (work.kind !== 'handler' || kind === undefined)
    return [
      ['event', spec.event],
      ['pinned to', spec.pinnedTo],
      ['requires', formatRequirements(spec)],
      ['needs', spec.needs && formatResources(spec.needs)],
    ];
  const payload = work.payload as { readonly workflow?: { readonly steps?: Record<string, StoredStep> } } | null;
  const { task = {}, each, parallel } = payload?.workflow?.steps?.[kind] ?? {};
  const { argv, shell, needs } = task;
  const parts = kind === 'hosts' ? 'each host' : count(each?.$shards ?? 0, 'shard');
  const parsed = parseResources(needs ?? {}, NEEDS_MAX);
  return [
    [
      'command',
      Array.isArray(argv) ? describeWork({ work: { kind: 'command', argv, ...(shell && { shell }) } }) : undefined,
    ],
    ['parts', parallel === undefined ? parts : `${parts}, ${parallel} at a time`],
    ['requires', formatRequirements(task)],
    ['needs', ('value' in parsed && formatResources(parsed.value)) || undefined],
  ];
}
