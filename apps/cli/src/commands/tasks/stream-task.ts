import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import type { Output } from '@reeve/command/output/output';
import { type TaskEvent, taskIdOf } from '@reeve/sdk';
import { formatValue } from '@reeve/tasks/value-text';

export interface RawStreamTask {
  readonly name?: string;
  readonly after?: string;
}

/** `reeve tasks stream`. */
export async function streamTask(context: Context, id: string, { name, after }: RawStreamTask): Promise<ExitCode> {
  const { output, signal } = context;
  const taskId = taskIdOf(id);
  const printer = new EventPrinter(output);
  return withReeve(context, async (reeve) => {
    const task = reeve.task(taskId);
    // A reader would wait some seconds for an unknown id.
    await task.describe({ signal });
    try {
      for await (const event of task.events({ streams: name === undefined ? undefined : [name], after, signal })) {
        await (output.format === 'json' ? output.json(event) : printer.print(event));
      }
      return EXIT_CODES.ok;
    } catch (error) {
      if (!signal.aborted) throw error;
      return output.gone.aborted ? EXIT_CODES.ok : EXIT_CODES.interrupted;
    }
  });
}

/** Prints text chunks as they are, other chunks as lines of JSON, and all other events as notes. */
export class EventPrinter {
  readonly #output: Output;
  #stream: string | undefined;
  #isWithinLine = false;
  /** The first half of a surrogate pair that ended the last chunk. */
  #half = '';

  constructor(output: Output) {
    this.#output = output;
  }

  async print(event: TaskEvent): Promise<void> {
    if (event.type === 'published') return this.#note(`Published: ${formatValue(event.value)}`);
    if (event.type === 'finished')
      return this.#note(`Task ${event.outcome}${event.error ? ` (${event.error.code})` : ''}`);
    if (event.type === 'reset') {
      await this.#endLine();
      const subject = event.step === undefined ? 'The task' : `Step ${JSON.stringify(event.step)}`;
      return this.#note(`${subject} runs again, so its output above is void`);
    }
    const { stream, value } = event;
    if (stream !== this.#stream || typeof value !== 'string') await this.#endLine();
    if (stream !== this.#stream) await this.#note(`Stream ${stream}:`);
    this.#stream = stream;
    const text = typeof value === 'string' ? this.#half + value : `${JSON.stringify(value)}\n`;
    if (text !== '') this.#isWithinLine = !text.endsWith('\n');
    this.#half = /[\ud800-\udbff]/.test(text.slice(-1)) ? text.slice(-1) : '';
    await this.#output.part(text.slice(0, text.length - this.#half.length));
  }

  async #endLine(): Promise<void> {
    if (this.#isWithinLine) await this.#output.part(`${this.#half}\n`);
    this.#half = '';
    this.#isWithinLine = false;
  }

  async #note(text: string): Promise<void> {
    await this.#output.endParts();
    this.#output.note(this.#output.colors.dim(text));
  }
}
