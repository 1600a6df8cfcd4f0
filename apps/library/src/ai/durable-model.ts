import { CodedError } from '@reeve/base';
import { DoNotRetry, type StepOptions } from '@reeve/sdk/handlers';
import { ReeveError } from '@reeve/sdk/http';
import { type AiContext, AiPass, combineSignals, createCancellationCheck } from './ai-pass.ts';
import { CHAT_STREAM, type ChatChunk, writeChunk } from './chat-chunks.ts';
import { ChunkConverter, listToolOutcomes } from './chunk-converter.ts';
import { toStepError } from './model-errors.ts';
import {
  type GeneratedResponse,
  type ModelCall,
  type ModelPart,
  PartRecorder,
  type ProviderModel,
  recordResponse,
  restoreFields,
  restoreResponse,
  toJson,
} from './model-parts.ts';

/** Options of `durableModel()`: those of a step, with two retries by default. A 429 holds the first of the `keys`. */
export interface DurableModelOptions extends Omit<StepOptions, 'undo' | 'cost'> {
  /** The steps are named `NAME 1`, `NAME 2` and so on. Give each parallel branch its own name. Default: `model`. */
  readonly name?: string | undefined;
  /** The stream that `streamText()` writes to, or `false` for none. Default: `chat`. */
  readonly stream?: string | false | undefined;
  /** What each call is charged by rate limits: a number, or a function that estimates it. */
  readonly cost?: number | ((call: ModelCall) => number) | undefined;
}

/** As many as the AI SDK makes by default. */
const RETRIES = 2;

/**
 * Wraps a model of the AI SDK, so that each of its calls is a step. A replay gets the recorded response.
 *
 * @example
 * const model = durableModel(openai('gpt-5'), context, { keys: [`openai:${tenant}`], cost: 4000 });
 * return streamText({ model, prompt }).text;
 */
export function durableModel<Model extends ProviderModel>(
  model: Model,
  context: AiContext,
  options: DurableModelOptions = {},
): Pick<Model, keyof ProviderModel> {
  if (typeof model?.doStream !== 'function') {
    const message = "durableModel() requires a model object, such as openai('gpt-5') or gateway('openai/gpt-5').";
    throw new ReeveError({ code: 'invalid_argument' }, message);
  }
  const steps = new ModelSteps(model, context, options);
  const wrapped: ProviderModel = {
    specificationVersion: model.specificationVersion,
    provider: model.provider,
    modelId: model.modelId,
    supportedUrls: model.supportedUrls,
    doGenerate: (call: ModelCall) => steps.generate(call),
    doStream: async (call: ModelCall) => ({ stream: toStream(steps.stream(call)) }),
  };
  return wrapped as Pick<Model, keyof ProviderModel>;
}

class ModelSteps {
  readonly #model: ProviderModel;
  readonly #context: AiContext;
  readonly #options: DurableModelOptions;
  readonly #pass: AiPass;
  readonly #checkCancellation: () => void;

  constructor(model: ProviderModel, context: AiContext, options: DurableModelOptions) {
    this.#pass = AiPass.open(context, 'durableModel()');
    this.#model = model;
    this.#context = context;
    this.#options = options;
    this.#checkCancellation = createCancellationCheck(context);
  }

  async generate(call: ModelCall): Promise<GeneratedResponse> {
    const recorded = await this.#runStep(call, async (request) =>
      recordResponse((await this.#model.doGenerate(request as never)) as GeneratedResponse),
    );
    return restoreResponse(recorded);
  }

  /** The AI SDK gets the response only once it is recorded, because it cannot take back the parts of a failed try. */
  async stream(call: ModelCall): Promise<readonly ModelPart[]> {
    const { openCalls } = this.#pass;
    const stream = this.#options.stream === false ? undefined : (this.#options.stream ?? CHAT_STREAM);
    // No tool step has reported these: the input was invalid, or the tool is not wrapped.
    const outcomes = listToolOutcomes(call).filter(
      ({ toolCallId }) => openCalls.get(toolCallId) === stream && openCalls.delete(toolCallId),
    );
    const parts = await this.#runStep(call, (request) => this.#readStream(request, stream, outcomes));
    for (const { type, toolCallId } of parts)
      if (type === 'tool-call' && stream !== undefined) openCalls.set(toolCallId as string, stream);
    return parts.map(restoreFields);
  }

  async #readStream(call: ModelCall, stream: string | undefined, outcomes: readonly ChatChunk[]) {
    const write = (chunk: ChatChunk | undefined) => chunk && writeChunk(this.#context, stream, chunk);
    const response = (await this.#model.doStream(call as never)) as { stream: ReadableStream<ModelPart> };
    const converter = new ChunkConverter(this.#pass.labels);
    const recorder = new PartRecorder();
    for (const chunk of [...outcomes, { type: 'start-step' } as const]) await write(chunk);
    // Through a pipe, so that the signal also ends a stream whose provider ignores it.
    const parts = response.stream.pipeThrough(new TransformStream<ModelPart, ModelPart>(), {
      signal: call.abortSignal as AbortSignal,
    });
    for await (const part of parts) {
      if (part.type === 'error') throw part.error;
      recorder.add(part);
      await write(converter.convert(part));
    }
    if (!recorder.parts.some(({ type }) => type === 'finish'))
      throw new CodedError({ code: 'response_incomplete' }, "The model's response ended before its last part");
    return toJson(recorder.parts);
  }

  /** It rejects with a `StepFailedError`, which the AI SDK does not retry. */
  #runStep<Result>(call: ModelCall, run: (call: ModelCall) => Promise<Result>): Promise<Result> {
    this.#checkCancellation();
    for (const { toolCallId } of listToolOutcomes(call)) this.#pass.withheldCalls.delete(toolCallId);
    const { name = 'model', stream: _, cost, retries = RETRIES, ...options } = this.#options;
    const charge = cost !== undefined && { cost: typeof cost === 'function' ? cost(call) : cost };
    const step = this.#context.step(
      `${name} ${this.#pass.count(`model ${name}`)}`,
      ({ signal }) =>
        run({ ...call, abortSignal: combineSignals(signal, call.abortSignal) }).catch((error: unknown) => {
          if (call.abortSignal?.aborted) throw new DoNotRetry('The caller aborted the model call', { cause: error });
          throw toStepError(error, options.keys?.[0]);
        }),
      { ...options, ...charge, retries },
    );
    return step as Promise<Result>;
  }
}

/** A failure breaks the stream. If `doStream` rejected, `streamText()` would only log that, and return the text so far. */
function toStream(parts: Promise<readonly ModelPart[]>): ReadableStream<ModelPart> {
  return new ReadableStream({
    async start(controller) {
      for (const part of await parts) controller.enqueue(part);
      controller.close();
    },
  });
}
