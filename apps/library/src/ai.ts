/** `reeve/ai`: durable model and tool calls for the AI SDK, and a transport for `useChat`. It imports nothing from Node.js. */
export type { AiContext } from './ai/ai-context.ts';
export type { AttachableChat } from './ai/chat-session.ts';
export {
  type ChatLookup,
  type ChatRequest,
  ReeveChatTransport,
  type ReeveChatTransportOptions,
  type ResumedChat,
} from './ai/chat-transport.ts';
export { type DurableModelOptions, durableModel } from './ai/durable-model.ts';
export { durableTools, getToolStep } from './ai/durable-tools.ts';
export type { ModelCall, ProviderModel } from './ai/model-parts.ts';
export type { DurableToolOptions } from './ai/tool-call.ts';
