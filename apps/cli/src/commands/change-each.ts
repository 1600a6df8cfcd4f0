import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { formatReport, toReport } from '@reeve/command/report-error';
import { addRoleHint } from '../role-hint.ts';

/** The result of one change, as a JSON value and as a line of text. */
export interface Changed {
  readonly value: object;
  readonly text: string;
}

/** Applies a change to each item in turn and prints each result. The first failure sets the exit code. */
export async function changeEach<T>(
  { output, signal, settings, onChange }: Context,
  items: readonly T[],
  { change, about }: { readonly change: (item: T) => Promise<Changed>; readonly about: (item: T) => object },
): Promise<ExitCode> {
  let exitCode: ExitCode = EXIT_CODES.ok;
  for (const item of items) {
    if (signal.aborted) return EXIT_CODES.interrupted;
    const name = Object.values(about(item)).join();
    try {
      const { value, text } = await change(item).catch((error: unknown) => {
        onChange?.({ name, error });
        throw error;
      });
      onChange?.({ name });
      await output.show(value, () => text);
    } catch (error) {
      const report = toReport(await addRoleHint(error, settings.root));
      const { exitCode: own, ...facts } = report;
      if (output.format === 'json') await output.json({ ...about(item), error: facts });
      else output.note(formatReport(report, output.colors));
      if (exitCode === EXIT_CODES.ok) exitCode = own;
    }
  }
  return exitCode;
}
