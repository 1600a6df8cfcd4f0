import { mkdir, writeFile } from 'node:fs/promises';
import { type InferUITools, tool, type UIDataTypes, type UIMessage } from 'ai';
import { getToolStep } from 'reeve/ai';
import { z } from 'zod';

export const tools = {
  refund: tool({
    description: 'Refund an order',
    inputSchema: z.object({ order: z.string() }),
    needsApproval: true,
    // A file stands in for a payment provider, which also pays once for each idempotency key.
    async execute({ order }, call) {
      await mkdir('refunds', { recursive: true });
      await writeFile(`refunds/${getToolStep(call).idempotencyKey}`, order);
      return { refunded: order };
    },
  }),
};

export type ChatMessage = UIMessage<unknown, UIDataTypes, InferUITools<typeof tools>>;
