/** The AI SDK's provider interface, as far as its versions 3 and 4 agree, and how a response is recorded. */
import { CodedError } from '@reeve/base';

/** A language model of an AI SDK provider, such as `openai('gpt-5')`. */
export interface ProviderModel {
  readonly specificationVersion: string;
  readonly provider: string;
  readonly modelId: string;
  readonly supportedUrls: unknown;
  doGenerate(call: never): PromiseLike<unknown>;
  doStream(call: never): PromiseLike<unknown>;
}

/** One request to a model. */
export interface ModelCall {
  readonly prompt: readonly { readonly role: string; readonly content: unknown }[];
  readonly tools?: readonly { readonly name: string }[] | undefined;
  readonly maxOutputTokens?: number | undefined;
  readonly abortSignal?: AbortSignal | undefined;
}

/** A part of a streamed response, or of the content of a complete one. */
export interface ModelPart {
  readonly type: string;
  readonly [field: string]: unknown;
}

export interface FinishReason {
  readonly unified: string;
  /** The provider's own word. */
  readonly raw?: string | undefined;
}

export interface GeneratedResponse {
  readonly content: readonly ModelPart[];
  readonly request?: unknown;
  readonly response?: Readonly<Record<string, unknown>> | undefined;
}

/** Collects a streamed response for its step's record, with the deltas of each block joined. */
export class PartRecorder {
  readonly #parts: ModelPart[] = [];
  /** The position of each block's last delta. */
  readonly #deltas = new Map<string, number>();

  get parts(): readonly ModelPart[] {
    return this.#parts;
  }

  add(part: ModelPart): void {
    if (part.type === 'ping') return;
    const block = `${part.type.replace(/-(start|delta|end)$/, '')} ${String(part.id)}`;
    const isDelta = typeof part.delta === 'string';
    const at = isDelta ? this.#deltas.get(block) : undefined;
    const last = at === undefined ? undefined : this.#parts[at];
    if (at !== undefined && last !== undefined) {
      const providerMetadata = part.providerMetadata ?? last.providerMetadata;
      this.#parts[at] = { ...last, delta: `${last.delta}${part.delta}`, providerMetadata };
      return;
    }
    if (isDelta) this.#deltas.set(block, this.#parts.length);
    else this.#deltas.delete(block);
    this.#parts.push(part);
  }
}

/**
 * Rejects a stream that was cut. If the connection closes early, the provider's package still adds a `finish` part with
 * the usage so far. Its reason is `interrupted`, or in older packages `other` without a raw reason.
 *
 * @throws CodedError `response_incomplete`
 */
export function requireCompleteStream(parts: readonly ModelPart[]): void {
  const reason = parts.findLast(({ type }) => type === 'finish')?.finishReason as FinishReason | undefined;
  const isCut = reason === undefined || (reason.unified === 'other' && !reason.raw);
  requireFinished(isCut ? { unified: 'interrupted' } : reason);
}

/** Rejects a response whose model did not get to its end. @throws CodedError `response_incomplete` */
export function requireFinished({ unified, raw = unified }: FinishReason): void {
  if (unified === 'interrupted' || unified === 'error')
    throw new CodedError({ code: 'response_incomplete' }, `The model's response ended before its last part (${raw})`);
}

/** The request repeats the whole conversation, and the HTTP response repeats the content, so neither is recorded. */
export function recordResponse({ request: _, response, ...result }: GeneratedResponse): GeneratedResponse {
  const { headers: __, body: ___, ...metadata } = response ?? {};
  return toJson({ ...result, response: metadata });
}

export function restoreResponse({ content, response = {}, ...result }: GeneratedResponse): GeneratedResponse {
  return { ...result, content: content.map(restoreFields), response: restoreFields(response) };
}

/** Bytes become Base64, which the AI SDK accepts in their place. */
export function toJson<Value>(value: Value): Value {
  function encode(this: Record<string, unknown>, key: string, field: unknown) {
    // A Buffer has already been through its `toJSON`.
    const original = this[key];
    return ArrayBuffer.isView(original) ? toBase64(original as Uint8Array) : field;
  }
  return JSON.parse(JSON.stringify(value, encode));
}

/** Restores the two kinds of fields that JSON has turned into text. */
export function restoreFields<Part extends Readonly<Record<string, unknown>>>(part: Part): Part {
  const { timestamp, data } = part as { timestamp?: unknown; data?: { type?: string; url: string } };
  return {
    ...part,
    ...(typeof timestamp === 'string' && { timestamp: new Date(timestamp) }),
    ...(data?.type === 'url' && { data: { ...data, url: new URL(data.url) } }),
  };
}

function toBase64(bytes: Uint8Array): string {
  let text = '';
  for (let at = 0; at < bytes.length; at += 8_192) text += String.fromCharCode(...bytes.subarray(at, at + 8_192));
  return btoa(text);
}
