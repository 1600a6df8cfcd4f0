import type { TaskHandle } from '@reeve/sdk';

/** What programs are told of a submitted task. */
export function idOf({ taskId, joined }: TaskHandle): { readonly taskId: string; readonly joined?: true } {
  return { taskId, ...(joined ? { joined } : {}) };
}
