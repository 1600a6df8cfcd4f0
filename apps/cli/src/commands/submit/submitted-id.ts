import type { TaskHandle } from '@reeve/sdk';

/** The `--json` output for a submitted task. */
export function toSubmittedId({ taskId, joined }: TaskHandle): { readonly taskId: string; readonly joined?: true } {
  return { taskId, ...(joined ? { joined } : {}) };
}
