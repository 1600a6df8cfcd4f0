import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { access, chmod, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { messageOf } from '@reeve/base';
import { CliError } from '@reeve/command/cli-error';
import type { JsonValue } from '@reeve/configuration';
import { toEnvironment } from './config-environment.ts';
import { openTemplate } from './config-template.ts';
import { fileInCommand } from './file-in-command.ts';

export interface ConfigFileOptions {
  readonly file: string;
  /** Path of a Handlebars template. Without one, the file is JSON or `.env` lines. */
  readonly template: string | undefined;
  /** A shell command that validates the new file. `{}` is replaced by its path. */
  readonly check: string | undefined;
}

export interface ConfigContent {
  readonly values: ReadonlyMap<string, JsonValue>;
  /** The same values as nested objects. */
  readonly document: JsonValue;
}

/** `same` means that the file already had this content. */
export type FileOutcome = 'written' | 'same';

type Render = (content: ConfigContent) => string;

/** A file rendered from config values. Each new version is validated and then installed atomically. */
export class ConfigFile {
  readonly file: string;
  readonly #render: Render;
  readonly #check: string | undefined;

  private constructor({ file, check }: ConfigFileOptions, render: Render) {
    this.file = file;
    this.#check = check;
    this.#render = render;
  }

  /** Loads the template. @throws CliError `usage` if it is invalid */
  static async open(options: ConfigFileOptions): Promise<ConfigFile> {
    return new ConfigFile(options, await createRenderer(options));
  }

  async exists(): Promise<boolean> {
    return access(this.file).then(
      () => true,
      () => false,
    );
  }

  /**
   * Renders, validates and installs the file.
   *
   * @throws CliError `config_refused` if rendering or validation fails; the existing file is then unchanged
   */
  async put(content: ConfigContent): Promise<FileOutcome> {
    const text = this.#rendered(content);
    const present = await readFile(this.file, 'utf8').catch(() => undefined);
    if (present === text) return 'same';
    // Write to the same directory, so that relative references work in the check and the rename is atomic.
    const fresh = join(dirname(this.file), `.${basename(this.file)}.${process.pid}`);
    try {
      await writeFile(fresh, text);
      if (present !== undefined) await chmod(fresh, (await stat(this.file)).mode);
      if (this.#check !== undefined) await runCheck(this.#check, fresh);
      await rename(fresh, this.file);
    } catch (error) {
      await rm(fresh, { force: true });
      throw error instanceof CliError ? error : refused(`Cannot write ${this.file}: ${messageOf(error)}`);
    }
    return 'written';
  }

  #rendered(content: ConfigContent): string {
    try {
      return this.#render(content);
    } catch (error) {
      throw refused(`Cannot render the template: ${messageOf(error)}`);
    }
  }
}

async function createRenderer({ file, template }: ConfigFileOptions): Promise<Render> {
  if (template !== undefined) {
    const fill = await openTemplate(template);
    return ({ document }) => fill(document);
  }
  if (file.endsWith('.env')) return ({ values }) => envLines(values);
  return ({ document }) => `${JSON.stringify(document, null, 2)}\n`;
}

function envLines(values: ReadonlyMap<string, JsonValue>): string {
  const lines = Object.entries(toEnvironment(values, '')).map(([name, value]) => `${name}=${quoted(value)}\n`);
  return lines.join('');
}

/** Quotes a value for shells and dotenv parsers. */
function quoted(value: string): string {
  return /^[\w@%+:,./-]*$/.test(value) ? value : `'${value.replaceAll("'", `'\\''`)}'`;
}

/** Passes the file path to the check command. */
const FILE_VARIABLE = 'REEVE_CHECKED_FILE';

async function runCheck(check: string, file: string): Promise<void> {
  const command = fileInCommand(check, FILE_VARIABLE);
  const env = { ...process.env, [FILE_VARIABLE]: file };
  const child = spawn('/bin/sh', ['-c', command], { env, stdio: ['ignore', 'inherit', 'inherit'] });
  const [code] = await once(child, 'close');
  if (code !== 0) throw refused(`The --check command failed (${code ?? 'killed by a signal'}): ${check}`);
}

function refused(message: string): CliError {
  return new CliError({ code: 'config_refused' }, message);
}
