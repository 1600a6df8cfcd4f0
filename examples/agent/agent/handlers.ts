import { convertToModelMessages, stepCountIs, streamText } from 'ai';
import { durableModel, durableTools } from 'reeve/ai';
import { durableHandler } from 'reeve/handlers';
import { model } from './model';
import { type ChatMessage, tools } from './tools';

export interface Turn {
  readonly tenant: string;
  readonly messages: ChatMessage[];
}

const OUTPUT_TOKENS_MAX = 500;

/** Writes one answer. */
export const chat = durableHandler({
  name: 'chat',
  defaults: { retries: 3 },
  async run({ tenant, messages }: Turn, context) {
    const result = streamText({
      model: durableModel(model, context, {
        keys: [`tokens:${tenant}`],
        cost: ({ prompt }) => Math.ceil(JSON.stringify(prompt).length / 4) + OUTPUT_TOKENS_MAX,
      }),
      tools: durableTools(tools, context, { refund: { approvalTimeout: '1d' } }),
      messages: await convertToModelMessages(messages, { ignoreIncompleteToolCalls: true }),
      maxOutputTokens: OUTPUT_TOKENS_MAX,
      stopWhen: stepCountIs(10),
    });
    return result.text;
  },
});
