import { DoNotRetry, type StepOptions } from '@reeve/sdk-core/handlers';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import { type AiContext, combineSignals, createCancellationCheck, failAsChanged } from './ai-context.ts';
import { AiPass } from './ai-pass.ts';
import { CHAT_STREAM, type ChatChunk, writeChunk } from './chat-chunks.ts';
import { ChunkConverter } from './chunk-converter.ts';
import { toStepError } from './model-errors.ts';
import {
  type FinishReason,
  type GeneratedResponse,
  type ModelCall,
  type ModelPart,
  PartRecorder,
  type ProviderModel,
  recordResponse,
  requireCompleteStream,
  requireFinished,
  restoreFields,
  restoreResponse,
  toJson,
} from './model-parts.ts';
import { restoreResults, settleCalls, takeAnsweredCalls } from './tool-results.ts';

/** Options of `durableModel()`: those of a step, with two retries by default. A 429 holds the first of the `keys`. */
export interface DurableModelOptions extends Omit<StepOptions, 'undo' | 'cost'> {
  /** The steps are named `NAME 1`, `NAME 2` and so on. Give each parallel branch its own name. Default: `model`. */
  readonly name?: string | undefined;
  /** The stream that `streamText()` writes to, or `false` for none. Default: `chat`. */
  readonly stream?: string | false | undefined;
  /** What each call is charged by rate limits: a number, or a function that estimates it. */
  readonly cost?: number | ((call: ModelCall) => number) | undefined;
}

/** The record of a model step: the response, and the facts about its call that later code has to agree with. */
interface ModelRecord extends GeneratedResponse {
  /** Whether the prompt had the results of an earlier step's tool calls. */
  readonly continues: boolean;
  /**
   * The tools that the response calls, and that were offered without `durableTools()`. They have no step, so each
   * replay runs them again.
   */
  readonly unwrapped: readonly string[];
}

type Respond = (call: ModelCall) => Promise<GeneratedResponse>;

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
    throw invalidArgument(
      "durableModel() requires a model object, such as openai('gpt-5') or gateway('openai/gpt-5').",
    );
  }
  const steps = new ModelSteps(model, context, options);
  const wrapped: ProviderModel = {
    specificationVersion: model.specificationVersion,
    provider: model.provider,
    modelId: model.modelId,
    supportedUrls: model.supportedUrls,
    doGenerate: (call: ModelCall) => steps.generate(call),
    doStream: async (call: ModelCall) => ({ stream: await toStream(steps.stream(call)) }),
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
    const recorded = await this.#respond(call, undefined, async (request) => {
      const response = (await this.#model.doGenerate(request as never)) as GeneratedResponse & {
        readonly finishReason: FinishReason;
      };
      requireFinished(response.finishReason);
      return recordResponse(response);
    });
    return restoreResponse(recorded);
  }

  /** The AI SDK gets the response only once it is recorded, because it cannot take back the parts of a failed try. */
  async stream(call: ModelCall): Promise<readonly ModelPart[]> {
    const stream = this.#options.stream === false ? undefined : (this.#options.stream ?? CHAT_STREAM);
    const { content } = await this.#respond(call, stream, async (request) => ({
      content: await this.#readStream(request, stream),
    }));
    return content.map(restoreFields);
  }

  async #respond(call: ModelCall, stream: string | undefined, run: Respond): Promise<GeneratedResponse> {
    const [context, pass, checkCancellation] = [this.#context, this.#pass, this.#checkCancellation];
    const { name: model = 'model' } = this.#options;
    const answered = takeAnsweredCalls(pass, call.prompt, model);
    for (const { requested } of answered) pass.withheldCalls.delete(requested.toolCallId);
    await settleCalls(answered, { context, pass, checkCancellation });
    checkCancellation();
    const name = `${model} ${pass.count(`model ${model}`)}`;
    const describe = ({ content }: GeneratedResponse) => ({
      continues: answered.length > 0,
      unwrapped: this.#listUnwrapped(call, content),
    });
    const { continues, unwrapped, ...response } = await this.#runStep(
      name,
      { ...call, prompt: restoreResults(pass, call.prompt) },
      (request) => run(request).then((result) => ({ ...result, ...describe(result) })),
    );
    const change = describeChange({ continues, unwrapped }, describe(response));
    if (change !== undefined) failAsChanged(context, `The recorded step "${name}" ${change}.`);
    const calls = listToolCalls(response.content).map(({ toolName, toolCallId }) => {
      return { step: pass.nameCall(toolName, toolCallId), toolName, toolCallId, model, stream };
    });
    pass.openCalls.unshift(...calls);
    return response;
  }

  #listUnwrapped({ tools = [] }: ModelCall, content: readonly ModelPart[]): readonly string[] {
    const called = new Set(listToolCalls(content).map(({ toolName }) => toolName));
    const isUnwrapped = (name: string) => this.#pass.tools.get(name)?.tool.execute === undefined;
    return tools.map(({ name }) => name).filter((name) => called.has(name) && isUnwrapped(name));
  }

  async #readStream(call: ModelCall, stream: string | undefined) {
    const write = (chunk: ChatChunk | undefined) => chunk && writeChunk(this.#context, stream, chunk);
    const response = (await this.#model.doStream(call as never)) as { stream: ReadableStream<ModelPart> };
    const converter = new ChunkConverter(this.#pass.tools);
    const recorder = new PartRecorder();
    await write({ type: 'start-step' });
    // Through a pipe, so that the signal also ends a stream whose provider ignores it.
    const parts = response.stream.pipeThrough(new TransformStream<ModelPart, ModelPart>(), {
      signal: call.abortSignal as AbortSignal,
    });
    for await (const part of parts) {
      if (part.type === 'error') throw part.error;
      recorder.add(part);
      await write(converter.convert(part));
    }
    requireCompleteStream(recorder.parts);
    // An unwrapped tool has no step that writes `tool-start`, so write it here: from now on the call may take effect.
    const unwrapped = this.#listUnwrapped(call, recorder.parts);
    for (const { toolName, toolCallId } of listToolCalls(recorder.parts))
      if (unwrapped.includes(toolName)) await write({ type: 'tool-start', toolCallId });
    return toJson(recorder.parts);
  }

  /** It rejects with a `StepFailedError`, which the AI SDK does not retry. */
  #runStep(name: string, call: ModelCall, run: (call: ModelCall) => Promise<ModelRecord>): Promise<ModelRecord> {
    const { name: __, stream: _, cost, retries = RETRIES, ...options } = this.#options;
    const charge = cost !== undefined && { cost: typeof cost === 'function' ? cost(call) : cost };
    const step = this.#context.step(
      name,
      ({ signal }) =>
        run({ ...call, abortSignal: combineSignals(signal, call.abortSignal) }).catch((error: unknown) => {
          if (call.abortSignal?.aborted) throw new DoNotRetry('The caller aborted the model call', { cause: error });
          throw toStepError(error, options.keys?.[0]);
        }),
      { ...options, ...charge, retries },
    );
    return step as Promise<ModelRecord>;
  }
}

function listToolCalls(content: readonly ModelPart[]) {
  return content
    .filter(({ type, providerExecuted }) => type === 'tool-call' && !providerExecuted)
    .map(({ toolName, toolCallId }) => ({ toolName: String(toolName), toolCallId: String(toolCallId) }));
}

type CallFacts = Pick<ModelRecord, 'continues' | 'unwrapped'>;

/** Returns why this code must not receive a recorded response. */
function describeChange(recorded: CallFacts, current: CallFacts): string | undefined {
  if (recorded.continues !== current.continues)
    return `${recorded.continues ? 'continued' : 'began'} an agent's loop, and now stands for another model call`;
  const added = current.unwrapped.find((name) => !recorded.unwrapped.includes(name));
  if (added !== undefined) return `calls the tool "${added}", which would now run outside durableTools()`;
  const removed = recorded.unwrapped.find((name) => !current.unwrapped.includes(name));
  return removed && `calls the tool "${removed}", which ran outside durableTools(), and is now wrapped or unavailable`;
}

/**
 * Resolves once the response is recorded, because the AI SDK starts its `firstChunkMs` timer when it gets the stream.
 * A failure becomes an error of the stream. If `doStream` rejected instead, `streamText()` would only log that and
 * return the text so far.
 */
async function toStream(parts: Promise<readonly ModelPart[]>): Promise<ReadableStream<ModelPart>> {
  await Promise.allSettled([parts]);
  return new ReadableStream({
    async start(controller) {
      for (const part of await parts) controller.enqueue(part);
      controller.close();
    },
  });
}
