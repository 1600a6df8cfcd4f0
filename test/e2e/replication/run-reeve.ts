import { reeveCommand, TestProcess } from '@reeve/testkit';

/** Runs a `reeve` command against an ensemble, and returns its exit code and output. */
export async function runReeve(
  connect: string,
  ...words: readonly string[]
): Promise<{ code: number | null; text: string }> {
  const command = new TestProcess(reeveCommand([...words, '--connect', connect]), {});
  const { code } = await command.exited;
  return { code, text: command.stdout + command.stderr };
}
