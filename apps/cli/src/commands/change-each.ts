import type { Context } from '../context.ts';
import { EXIT_CODES, type ExitCode } from '../exit-codes.ts';
import { formatReport, reportOf } from '../report-error.ts';
import { namingRole } from '../role-hint.ts';

/** What came of a change: for programs, and in a line for people. */
export interface Changed {
  readonly value: object;
  readonly text: string;
}

/** Changes one thing after the other, and says of each what came of it. The first failure decides the exit code. */
export async function changeEach<T>(
  { output, signal, settings }: Context,
  things: readonly T[],
  { change, about }: { readonly change: (thing: T) => Promise<Changed>; readonly about: (thing: T) => object },
): Promise<ExitCode> {
  let exitCode: ExitCode = EXIT_CODES.ok;
  for (const thing of things) {
    if (signal.aborted) return EXIT_CODES.interrupted;
    try {
      const { value, text } = await change(thing);
      await output.show(value, () => text);
    } catch (error) {
      const report = reportOf(await namingRole(error, settings.root));
      const { exitCode: own, ...facts } = report;
      if (output.format === 'json') await output.json({ ...about(thing), error: facts });
      else output.note(formatReport(report, output.colors));
      if (exitCode === EXIT_CODES.ok) exitCode = own;
    }
  }
  return exitCode;
}
