import { APICallError } from 'ai';
import { MockLanguageModelV3 } from 'ai/test';

type Call = Parameters<MockLanguageModelV3['doStream']>[0];
type Stream = Awaited<ReturnType<MockLanguageModelV3['doStream']>>['stream'];
export type Part = Stream extends ReadableStream<infer Item> ? Item : never;

export const USAGE = {
  inputTokens: { total: 3, noCache: 3, cacheRead: 0, cacheWrite: 0 },
  outputTokens: { total: 5, text: 5, reasoning: 0 },
};

export function finish(unified: 'stop' | 'tool-calls' | 'error' | 'other' = 'stop', raw?: string): Part {
  return { type: 'finish', finishReason: { unified, raw }, usage: USAGE };
}

export function say(...deltas: readonly string[]): Part[] {
  const id = 'a-long-id-of-the-provider';
  return [
    { type: 'text-start', id },
    ...deltas.map((delta) => ({ type: 'text-delta', id, delta }) as const),
    { type: 'text-end', id },
  ];
}

export function callTool(toolName: string, input: object = {}, toolCallId = toolName): Part {
  return { type: 'tool-call', toolCallId, toolName, input: JSON.stringify(input) };
}

export function apiError(statusCode: number, more: Partial<ConstructorParameters<typeof APICallError>[0]> = {}) {
  return new APICallError({ message: `HTTP ${statusCode}`, url: 'mock', requestBodyValues: {}, statusCode, ...more });
}

/** @param respond gets the number of tool messages so far. Without a `finish` part, `hang` leaves the stream open. */
export function createModel(respond: (round: number, call: Call) => readonly (Part | 'hang')[]): MockLanguageModelV3 {
  return new MockLanguageModelV3({
    doStream: async (call) => {
      const parts = respond(call.prompt.filter(({ role }) => role === 'tool').length, call);
      const start = (controller: ReadableStreamDefaultController<Part>) => {
        for (const part of parts) if (part !== 'hang') controller.enqueue(part);
        if (!parts.includes('hang')) controller.close();
      };
      return { stream: new ReadableStream({ start }) };
    },
  });
}
