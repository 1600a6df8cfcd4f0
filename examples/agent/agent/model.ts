import { setTimeout as sleep } from 'node:timers/promises';
import { MockLanguageModelV3 } from 'ai/test';

type Call = Parameters<MockLanguageModelV3['doStream']>[0];

const TOKEN_MS = Number(process.env.TOKEN_MS ?? 120);

const usage = {
  inputTokens: { total: 0, noCache: 0, cacheRead: 0, cacheWrite: 0 },
  outputTokens: { total: 0, text: 0, reasoning: 0 },
};

/** Refunds the order numbers in the question, one after the other. Replace it with a real model, such as `openai('gpt-5')`. */
export const model = new MockLanguageModelV3({
  async doStream({ prompt, abortSignal }) {
    const { text, order } = decide(prompt);
    const stream = new ReadableStream({
      async start(controller) {
        controller.enqueue({ type: 'text-start', id: 'text' });
        for (const delta of text.match(/\S+\s*/g) ?? []) {
          controller.enqueue({ type: 'text-delta', id: 'text', delta });
          await sleep(TOKEN_MS, undefined, { signal: abortSignal });
        }
        controller.enqueue({ type: 'text-end', id: 'text' });
        const call = { toolCallId: crypto.randomUUID(), toolName: 'refund', input: JSON.stringify({ order }) };
        if (order !== undefined) controller.enqueue({ type: 'tool-call', ...call });
        controller.enqueue({ type: 'finish', finishReason: { unified: order ? 'tool-calls' : 'stop' }, usage });
        controller.close();
      },
    });
    return { stream };
  },
});

function decide(prompt: Call['prompt']): { readonly text: string; readonly order?: string } {
  const asked = prompt.findLastIndex(({ role }) => role === 'user');
  const orders = JSON.stringify(prompt[asked].content).match(/\d+/g) ?? [];
  const results = prompt.slice(asked).flatMap(({ role, content }) => (role === 'tool' ? content : []));
  const order = orders.at(results.length);
  if (order !== undefined) return { text: `I can refund order ${order}, if you approve.`, order };
  const refunds = results.filter((result) => result.type === 'tool-result' && result.output.type === 'json');
  const advice =
    'Reload this page or kill the worker while I am writing, and you will still see each word exactly once.';
  return { text: `I have refunded ${refunds.length} of ${orders.length} orders. ${advice}` };
}
