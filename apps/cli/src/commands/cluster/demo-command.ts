import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { withOutputOptions } from '@reeve/command/settings';
import { Option } from 'commander';
import type { CliCommand } from '../action.ts';

/** `reeve demo`: runs tasks on a local cluster while killing its processes. */
export function addDemo(program: CliCommand): void {
  program
    .command('demo')
    .summary('Run a crash-recovery demo')
    .description(
      'Start a temporary cluster and process a few hundred text files while killing the primary master, a ' +
        'worker and the coordinator. Then verify the results against a direct computation and clean up.',
    )
    .option('--files <directory>', 'Process the text files in this directory')
    .addOption(new Option('--coordinators <count>', 'Number of coordinators').choices(['1', '3', '5']).default('1'))
    .globals(withOutputOptions)
    .examples('reeve demo', 'reeve demo --coordinators 3', 'reeve demo --files ~/notes')
    .run(demo);
}

interface DemoInput {
  readonly files?: string;
  readonly coordinators: string;
}

async function demo({ output, stop }: Context, { files: directory, coordinators }: DemoInput): Promise<ExitCode> {
  const [{ runDemo }, { DemoView }, { isVerified }] = await Promise.all([
    import('@reeve/demo/demo'),
    import('@reeve/demo/view'),
    import('@reeve/demo/verification'),
  ]);
  const terminal = process.stdout.isTTY === true && output.format === 'text' ? process.stdout : undefined;
  const view = new DemoView(output, terminal);
  try {
    const result = await runDemo({
      directory,
      coordinators: Number(coordinators),
      signal: stop,
      begin: (plan) => view.begin(plan),
      onEvent: (event) => view.show(event),
    });
    view.end();
    await view.result(result);
    return isVerified(result.evidence) ? EXIT_CODES.ok : EXIT_CODES.failed;
  } finally {
    view.end();
  }
}
