import type { UIMessageChunk } from 'ai';
import { type ModelPart, toJson } from './model-parts.ts';
import type { WrappedTool } from './tool-call.ts';

type Chunk = Readonly<Record<string, unknown>>;

/**
 * Converts the parts of one model call to UI message chunks, inside its step. The AI SDK's own conversion runs outside
 * the step, so every replay would write those chunks again.
 */
export class ChunkConverter {
  readonly #tools: ReadonlyMap<string, WrappedTool>;
  /** Maps the provider's long block ids to short ones, because every delta repeats its id. */
  readonly #ids = new Map<unknown, string>();

  constructor(tools: ReadonlyMap<string, WrappedTool>) {
    this.#tools = tools;
  }

  /** Returns undefined for a part that a chat does not show. */
  convert(part: ModelPart): UIMessageChunk | undefined {
    const chunk = this.#toChunk(part);
    return chunk && ({ ...chunk, providerMetadata: part.providerMetadata } as UIMessageChunk);
  }

  #toChunk(part: ModelPart): Chunk | undefined {
    const { type, id, toolCallId, toolName, providerExecuted } = part;
    if (/^(text|reasoning)-(start|delta|end)$/.test(type))
      return { type, id: this.#shorten(id), delta: part.delta, citations: part.citations };
    const tool = { toolName, providerExecuted, dynamic: part.dynamic, ...this.#tools.get(toolName as string)?.label };
    switch (type) {
      case 'tool-input-start':
        return { type, toolCallId: id, inputEncoding: part.inputEncoding, ...tool };
      case 'tool-input-delta':
        return { type, toolCallId: id, inputTextDelta: part.delta };
      case 'tool-call':
        return { type: 'tool-input-available', toolCallId, input: parseInput(part.input as string), ...tool };
      case 'tool-result': {
        const result = part.isError ? toError(part.result) : toOutput(part.result);
        return { ...result, toolCallId, preliminary: part.preliminary, providerExecuted: true, dynamic: part.dynamic };
      }
      case 'tool-approval-request':
        return { type, toolCallId, approvalId: part.approvalId };
      case 'source': {
        const { url, title, mediaType, filename } = part;
        return { type: `source-${part.sourceType}`, sourceId: id, url, title, mediaType, filename };
      }
      case 'custom':
        return { type, kind: part.kind };
      case 'file':
      case 'reasoning-file':
        return { type, mediaType: part.mediaType, url: toFileUrl(toJson(part)) };
      default:
        return undefined;
    }
  }

  #shorten(id: unknown): string {
    const short = this.#ids.get(id) ?? String(this.#ids.size);
    this.#ids.set(id, short);
    return short;
  }
}

function toOutput(output: unknown) {
  return { type: 'tool-output-available', output: output ?? null } as const;
}

function toError(error: unknown) {
  return { type: 'tool-output-error', errorText: typeof error === 'string' ? error : JSON.stringify(error) } as const;
}

/**
 * Invalid JSON becomes `{}`, because the next turn sends this message to the provider, which requires an object as
 * input.
 */
function parseInput(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    return {};
  }
}

function toFileUrl({ mediaType, data }: ModelPart): string {
  const file = (typeof data === 'string' ? { data } : data) as { data?: string; url?: string };
  return file.url ?? `data:${mediaType};base64,${file.data}`;
}
