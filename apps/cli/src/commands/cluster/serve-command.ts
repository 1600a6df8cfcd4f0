import { withEnvFile } from '@reeve/command/input/env-file';
import { ALLOW_ANONYMOUS } from '@reeve/command/input/listen-host';
import { port } from '@reeve/command/input/numbers';
import { publicUrl } from '@reeve/command/input/origin';
import { withOutputOptions } from '@reeve/command/settings';
import type { RawServe } from '@reeve/serve/config/load-config';
import { DATA_DIR } from '@reeve/serve/data-layout';
import type { CliCommand } from '../action.ts';

/** `reeve serve`: everything that a server runs, as one service. */
export function addServe(program: CliCommand): void {
  program
    .command('serve')
    .summary('Run a server as one service')
    .description(
      'Run a coordinator, a master, task history and the web console as one service, with one log, /healthz and ' +
        '/metrics. One machine needs no configuration file. Options override the file.',
    )
    .option('--config <file>', 'Configuration file in YAML or JSON (default: $REEVE_CONFIG)')
    .option('--check', 'Validate the configuration and exit')
    .option('--data-dir <directory>', `Directory for all data (default: ${DATA_DIR})`)
    .option('--host <address>', 'Address to listen on; "*" for all interfaces (default: 127.0.0.1)')
    .option('--port <port>', 'Coordinator port; 0 picks a free one (default: 2181)', port)
    .option('--http-host <address>', 'Address for HTTP only (default: $REEVE_HTTP_HOST or --host)')
    .option('--http-port <port>', 'Port of the console, the HTTP API, /healthz and /metrics (default: 7338)', port)
    .option('--public-url <url>', 'External URL of the HTTP port, such as https://reeve.example.com', publicUrl)
    .option('--plain', 'Allow remote access without TLS; API keys and tasks are sent unencrypted')
    .option('--allow-anonymous', ALLOW_ANONYMOUS)
    .option('--handlers <files...>', 'Also run the handlers of these JavaScript or TypeScript modules')
    .option('--commands', 'Also run command tasks; anyone who can submit tasks can then run any program here')
    .option('--agent', 'Also run an agent, for the workers of fleets')
    .with(withEnvFile)
    .globals(withOutputOptions)
    .examples(
      'reeve serve',
      'reeve serve --data-dir /var/lib/reeve --handlers ./handlers.ts',
      'reeve serve --config /etc/reeve/reeve.yaml --check',
    )
    .run(async (context, _raw, self: CliCommand) => {
      const { runServe } = await import('@reeve/serve/run-serve');
      return runServe(context, self.optsWithGlobals<RawServe>());
    });
}
