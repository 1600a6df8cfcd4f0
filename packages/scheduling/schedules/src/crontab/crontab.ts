import { messageOf } from '@reeve/base';
import { CalendarError } from '../calendar-error.ts';
import { parseNewCron } from '../cron-expression.ts';
import { timeZone, zoneName } from '../time-zone.ts';
import { type CrontabWork, readCrontabCommand, toWork } from './crontab-command.ts';
import { type CrontabLine, readCrontabLine } from './crontab-line.ts';
import { nameFromCommand, nameFromComment } from './schedule-name.ts';

export interface CrontabOptions {
  /** The time zone of the entries, unless `CRON_TZ` sets another. */
  readonly timeZone: string;
  /** Default: detected from the content. */
  readonly form?: CrontabForm | undefined;
  /** A prefix for all schedule names. */
  readonly prefix?: string | undefined;
}

/** In a system crontab, such as `/etc/crontab`, a user name precedes each command. */
export type CrontabForm = 'user' | 'system';

/** A crontab entry, converted to a schedule. */
export interface CrontabSchedule {
  /** Starts at 1. */
  readonly line: number;
  readonly name: string;
  readonly cron: string;
  readonly timeZone: string;
  /** Maximum start delay, from `RANDOM_DELAY`. */
  readonly spreadMs: number;
  /** The command as the shell receives it. */
  readonly command: string;
  /** The user that cron ran it as. */
  readonly user?: string;
  readonly task: CrontabWork & { readonly cwd?: string; readonly env?: Readonly<Record<string, string>> };
}

/** A line that is skipped or invalid. */
export interface CrontabRemark {
  readonly line: number;
  /** Identifies the line. It omits the command, which may contain secrets. */
  readonly text: string;
  readonly reason: string;
}

export interface Crontab {
  readonly form: CrontabForm;
  readonly schedules: readonly CrontabSchedule[];
  readonly leftOut: readonly CrontabRemark[];
  readonly wrong: readonly CrontabRemark[];
}

type Numbered<Kind extends CrontabLine['kind']> = Extract<CrontabLine, { kind: Kind }> & { readonly line: number };
type AnyLine = CrontabLine & { readonly line: number };

/** Variables that configure the daemon's mail and are not passed to commands. */
const MAIL_VARIABLES = ['MAILTO', 'MAILFROM', 'CONTENT_TYPE', 'CONTENT_TRANSFER_ENCODING'];
const USERS = ['root', 'www-data', 'nobody'];
/** As programs, these take an option first. Before any other word they are user names. */
const USERS_OR_PROGRAMS = ['postgres', 'apache', 'nginx'];
const USER_NAME = /^[a-z_][a-z0-9_-]*$/;
/** A command starts with neither an option nor a shell operator. */
const COMMAND_START = /^(?![-+<>|&;#%]|\d+[<>])./;
const SYSTEM_HEADER = /\bdow\s+user\b|\buser[- ]?name\s+command\b/i;
const TIME_FIELD = /^(?:[\d*?]|sun|mon|tue|wed|thu|fri|sat)(?:[\d*?,/#L-]|sun|mon|tue|wed|thu|fri|sat)*$/i;
const MINUTE_MS = 60_000;

/**
 * Parses a user or system crontab with the semantics of cron daemons. Throws a `CalendarError` for an unknown time
 * zone.
 */
export function readCrontab(text: string, options: CrontabOptions): Crontab {
  timeZone(zoneName(options.timeZone));
  const lines = text.split(/\r\n|\n|\r/).map((one, at): AnyLine => ({ ...readCrontabLine(one), line: at + 1 }));
  const reader = new CrontabReader(lines, options);
  for (const line of lines) reader.take(line);
  return reader.result;
}

class CrontabReader {
  readonly #lines: readonly AnyLine[];
  readonly #options: CrontabOptions;
  readonly #form: CrontabForm;
  readonly #schedules: CrontabSchedule[] = [];
  readonly #leftOut: CrontabRemark[] = [];
  readonly #wrong: CrontabRemark[] = [];
  readonly #names = new Set<string>();
  /** A variable applies to the lines below it. */
  readonly #variables = new Map<string, string>();
  #timeZone: string;

  constructor(lines: readonly AnyLine[], options: CrontabOptions) {
    this.#lines = lines;
    this.#options = options;
    this.#form = options.form ?? detectForm(lines);
    this.#timeZone = zoneName(options.timeZone);
  }

  get result(): Crontab {
    return { form: this.#form, schedules: this.#schedules, leftOut: this.#leftOut, wrong: this.#wrong };
  }

  take(line: AnyLine): void {
    if (line.kind === 'wrong') this.#wrong.push({ line: line.line, text: '', reason: line.reason });
    else if (line.kind === 'variable') this.#takeVariable(line);
    else if (line.kind === 'entry') this.#takeEntry(line);
  }

  #takeVariable({ line, name, value }: Numbered<'variable'>): void {
    if (MAIL_VARIABLES.includes(name)) {
      const reason = 'Reeve sends no mail; the output of a command is stored with its task ("reeve tasks get")';
      if (value !== '') this.#leftOut.push({ line, text: name, reason });
      return;
    }
    if (name !== 'CRON_TZ') {
      this.#variables.set(name, value);
      return;
    }
    this.#timeZone = zoneName(value);
    const problem = catchProblem(() => timeZone(this.#timeZone));
    if (problem !== undefined) this.#wrong.push({ line, text: `CRON_TZ=${value}`, reason: problem });
  }

  #takeEntry(entry: Numbered<'entry'>): void {
    const { line, times } = entry;
    if (times.toLowerCase() === '@reboot') {
      const reason = catchProblem(() => parseNewCron(times)) ?? '';
      this.#leftOut.push({ line, text: times, reason });
      return;
    }
    const problem =
      findExtraField(entry) ??
      catchProblem(() => parseNewCron(times)) ??
      stepProblem(times) ??
      this.#findFormProblem(entry);
    const { user, rest } = this.#splitUser(entry);
    if (problem !== undefined || rest === '') {
      this.#wrong.push({ line, text: times, reason: problem ?? 'the command is missing after the user name' });
    } else if (/\brun-parts\b.*\/etc\/cron\./.test(rest)) {
      const reason = 'this entry maintains the machine itself; keep it in cron';
      this.#leftOut.push({ line, text: `${times} run-parts`, reason });
    } else this.#add({ ...entry, times }, rest, user);
  }

  #findFormProblem(entry: Numbered<'entry'>): string | undefined {
    if (this.#form === 'user') return this.#options.form === undefined ? findAmbiguousUser(entry.rest) : undefined;
    const { rest } = this.#splitUser(entry);
    return rest === '' || COMMAND_START.test(rest)
      ? undefined
      : 'a system crontab needs a user name before the command';
  }

  #splitUser({ rest }: Numbered<'entry'>): { readonly user?: string; readonly rest: string } {
    if (this.#form === 'user') return { rest };
    const [, user = '', command = ''] = /^(\S+)\s*(.*)$/s.exec(rest) ?? [];
    return { user, rest: command };
  }

  #add({ line, times }: Numbered<'entry'>, text: string, user: string | undefined): void {
    const { RANDOM_DELAY, ...env } = Object.fromEntries(this.#variables);
    const command = readCrontabCommand(text);
    const name = this.#uniqueName(this.#findTitle(line) ?? nameFromCommand(command.line));
    this.#schedules.push({
      line,
      name,
      cron: times,
      timeZone: this.#timeZone,
      spreadMs: Number(/^\d+$/.exec(RANDOM_DELAY ?? '')?.[0] ?? 0) * MINUTE_MS,
      command: command.line,
      ...(user !== undefined && { user }),
      task: {
        ...toWork(command, env.SHELL ?? '/bin/sh'),
        ...(env.HOME !== undefined && { cwd: env.HOME }),
        ...(Object.keys(env).length > 0 && { env }),
      },
    });
  }

  /** Derives a name from the comment directly above an entry, if the comment describes only that entry. */
  #findTitle(line: number): string | undefined {
    const [above, beyond, below] = [this.#lines[line - 2], this.#lines[line - 3], this.#lines[line]];
    if (above?.kind !== 'comment' || beyond?.kind === 'comment' || below?.kind === 'entry') return undefined;
    return isCommentedOut(above.text) ? undefined : nameFromComment(above.text);
  }

  #uniqueName(name: string): string {
    const wanted = `${this.#options.prefix ?? ''}${name}`;
    let free = wanted;
    for (let count = 2; this.#names.has(free); count += 1) free = `${wanted}-${count}`;
    this.#names.add(free);
    return free;
  }
}

/** Whether a comment is a disabled entry or variable. */
function isCommentedOut(comment: string): boolean {
  const line = readCrontabLine(comment);
  return (
    line.kind === 'variable' || (line.kind === 'entry' && catchProblem(() => parseNewCron(line.times)) === undefined)
  );
}

/** Detects a system crontab by its header comment, or by common user names before the commands. */
function detectForm(lines: readonly AnyLine[]): CrontabForm {
  const hasHeader = lines.some((line) => line.kind === 'comment' && SYSTEM_HEADER.test(line.text));
  const entries = lines.flatMap((line) => (line.kind === 'entry' ? [line.rest.split(/\s+/)] : []));
  const allFit = entries.every(([user = '', command = '']) => USER_NAME.test(user) && COMMAND_START.test(command));
  const hasCommonUser = entries.some(([user = '']) => USERS.includes(user) || USERS_OR_PROGRAMS.includes(user));
  return allFit && entries.length > 0 && (hasHeader || hasCommonUser) ? 'system' : 'user';
}

/** Finds a first word that may be a user name, in a crontab that was detected as a user's. */
function findAmbiguousUser(rest: string): string | undefined {
  const [user = '', command = ''] = rest.split(/\s+/);
  if (!(USERS.includes(user) || user === 'daemon') || !COMMAND_START.test(command)) return undefined;
  return `"${user}" may be a user name or the program; pass --form system or --form user`;
}

function findExtraField({ times, rest }: Numbered<'entry'>): string | undefined {
  const [word = ''] = rest.split(/\s/, 1);
  if (times.startsWith('@') || !TIME_FIELD.test(word)) return undefined;
  return `${JSON.stringify(word.slice(0, 200))} is a sixth time field, but a crontab has five; remove the seconds or the year, or use "reeve schedules put --cron"`;
}

/** Some daemons reject `5/15`, and others read it as just 5. */
function stepProblem(times: string): string | undefined {
  const [, from] = /(?:^|[ ,])(\d+)\/\d+/.exec(times) ?? [];
  if (from === undefined) return undefined;
  return `"${from}/…" has no end, and cron daemons disagree on its meaning; write a range such as "${from}-59/15"`;
}

function catchProblem(work: () => unknown): string | undefined {
  try {
    work();
    return undefined;
  } catch (error) {
    return error instanceof CalendarError ? error.facts.reason : messageOf(error);
  }
}
