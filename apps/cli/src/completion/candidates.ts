import { timeoutSignal } from '@reeve/base/timers';
import { createContext } from '@reeve/command/context';
import { getNameKind, type NameKind } from '@reeve/command/name-kinds';
import { interruptible } from '@reeve/command/processes/interruptible';
import { type RawSettings, withSettings } from '@reeve/command/settings';
import { Command } from 'commander';
import { buildProgram } from '../build-program.ts';
import { type Candidate, type Expected, expectedAt } from './cursor.ts';

/** Maximum time that completion waits for names from the cluster. */
const LOOKUP_MS_MAX = 500;
/** Kinds whose completions are prefixes, so no space follows them. */
const OPEN_KINDS: readonly NameKind[] = ['config_assignment', 'znode'];
/** Arguments and option values with these names are completed as files. */
const FILE_NAME = /^(file|files|directory)$/;

/** A command line up to the cursor. */
export interface Line {
  /** The complete words, without `reeve` itself. */
  readonly words: readonly string[];
  readonly current: string;
}

export interface Completions {
  /** `open`: add no trailing space. `files`: let the shell complete file names. */
  readonly mode: 'words' | 'open' | 'files';
  readonly candidates: readonly Candidate[];
}

/** Finds the completions at the end of a line. Names that cannot be fetched in time are omitted. */
export async function findCompletions({ words, current }: Line, stop: AbortSignal): Promise<Completions> {
  const { program, own } = await buildProgram(words, { act: async () => {}, version: '' });
  if (own.length < words.length) return { mode: 'files', candidates: [] };
  const place = expectedAt(program, own, current);
  if (place.kind === 'words') return { mode: 'words', candidates: place.words };
  const { of, before, given } = place;
  const values = (candidates: readonly Candidate[]) =>
    candidates.filter(({ word }) => !given.includes(word)).map((one) => ({ ...one, word: before + one.word }));
  if (of.argChoices !== undefined)
    return { mode: 'words', candidates: values(of.argChoices.map((word) => ({ word }))) };
  const kind = getNameKind(of);
  if (kind === undefined) return { mode: isFile(of) ? 'files' : 'words', candidates: [] };
  const names = await lookUpNames({ kind, typed: current.slice(before.length), words: own }, stop);
  return { mode: OPEN_KINDS.includes(kind) ? 'open' : 'words', candidates: values(names) };
}

function isFile(of: Extract<Expected, { kind: 'value' }>['of']): boolean {
  const name = 'flags' in of ? (/<([^>.]+)/.exec(of.flags)?.[1] ?? '') : of.name();
  return FILE_NAME.test(name);
}

interface NameQuery {
  readonly kind: NameKind;
  readonly typed: string;
  /** The words typed so far, which may include connection options and credentials. */
  readonly words: readonly string[];
}

async function lookUpNames({ kind, typed, words }: NameQuery, stop: AbortSignal): Promise<readonly Candidate[]> {
  const { loadLookup } = await import('./name-lookup.ts');
  const lookup = await loadLookup(kind);
  const deadline = AbortSignal.any([stop, timeoutSignal(LOOKUP_MS_MAX)]);
  const run = async () => lookup(createContext(parseConnectionOptions(words), deadline), typed);
  return interruptible(run(), deadline).catch(() => []);
}

/** Extracts the connection options from a possibly incomplete command line. */
function parseConnectionOptions(words: readonly string[]): RawSettings {
  const command = withSettings(new Command())
    .exitOverride()
    .configureOutput({ writeErr: () => {} });
  command.parseOptions([...words]);
  return command.opts();
}
