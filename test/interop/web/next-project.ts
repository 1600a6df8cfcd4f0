import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { accepts, freePort, startProcess, type TestProcess, temporaryDirectory } from '@reeve/testkit';
import { Installation, pack, ROOT } from '../../package/installation.ts';

export const NGINX = '/usr/sbin/nginx';

const LOCAL_FILES = new Set(['node_modules', 'package-lock.json', '.next', 'reeve-data', 'refunds']);

const readGuide = (name: string) => readFileSync(join(ROOT, `docs/guides/${name}.md`), 'utf8');

/** A copy of examples/agent with the tarball as Reeve, and with the files that the guides show. */
export class NextProject {
  readonly #installation = new Installation();
  readonly directory = this.#installation.directory;

  async install(): Promise<void> {
    const filter = (path: string) => !LOCAL_FILES.has(basename(path));
    cpSync(join(ROOT, 'examples/agent'), this.directory, { recursive: true, filter });
    const tarball = await pack();
    this.edit('package.json', (text) => text.replace('file:../..', `file:${tarball}`));
    for (const [
      ,
      path = '',
      text = '',
    ] of `${readGuide('integrations/nextjs')}${readGuide('durable/agent-chat')}`.matchAll(
      /```tsx\n\/\/ (\S+)\n(.*?)```/gs,
    )) {
      mkdirSync(dirname(join(this.directory, path)), { recursive: true });
      this.#installation.write(path, text);
    }
    await this.#installation.succeed('npm', 'install', '--prefer-offline', '--no-audit', '--no-fund');
  }

  /** Also checks the types. */
  build(): Promise<string> {
    return this.#installation.succeed('env', 'NEXT_TELEMETRY_DISABLED=1', 'NODE_ENV=production', 'npm', 'run', 'build');
  }

  edit(path: string, change: (text: string) => string): void {
    this.#installation.write(path, change(readFileSync(join(this.directory, path), 'utf8')));
  }

  /** Starts a program of the project. With a port, it resolves when the program listens. */
  start(command: string, env: Readonly<Record<string, string>>, port?: number): Promise<TestProcess> {
    return startProcess(`node_modules/.bin/${command}`.split(' '), {
      cwd: this.directory,
      env: {
        NEXT_TELEMETRY_DISABLED: '1',
        NODE_ENV: command.startsWith('next dev') ? 'development' : 'production',
        ...env,
      },
      ...(port !== undefined && { ready: () => accepts(port) }),
      readyDeadlineMs: 120_000,
    });
  }
}

/** Starts nginx with the locations of the guide, and returns its origin. */
export async function startNginx(ports: { readonly next: number; readonly api: number }): Promise<string> {
  const [directory, port] = [temporaryDirectory(), await freePort()];
  const locations = /```nginx\n(.*?)```/s.exec(readGuide('integrations/nextjs'))?.[1] ?? '';
  const server = `server { listen 127.0.0.1:${port}; ${locations.replace(':3000', `:${ports.next}`).replace(':7339', `:${ports.api}`)} }`;
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`);
  const main = 'daemon off; master_process off; pid pid; events {}';
  writeFileSync(join(directory, 'nginx.conf'), `${main} http { access_log off; ${paths.join(' ')} ${server} }`);
  await startProcess([NGINX, '-p', directory, '-c', 'nginx.conf', '-e', 'stderr'], { ready: () => accepts(port) });
  return `http://127.0.0.1:${port}`;
}
