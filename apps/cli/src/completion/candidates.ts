import { timeoutSignal } from '@reeve/base/timers';
import { Command } from 'commander';
import { buildProgram } from '../build-program.ts';
import { contextOf } from '../context.ts';
import { interruptible } from '../processes/interruptible.ts';
import { type RawSettings, withSettings } from '../settings.ts';
import { type Candidate, type Place, placeOf } from './cursor.ts';
import { type NameKind, nameKindOf } from './name-kinds.ts';

/** Who presses a key waits no longer for names. */
const ASKING_MS_MAX = 500;
/** What is completed to the beginning of a word. */
const OPEN_KINDS: readonly NameKind[] = ['config_assignment', 'znode'];
/** Values and arguments that are called so are names of files. */
const FILE_NAME = /^(file|files|directory)$/;

/** A line up to the cursor. */
export interface Line {
  /** Its finished words, without `reeve` itself. */
  readonly words: readonly string[];
  readonly current: string;
}

/** What a shell can do at the cursor. */
export interface Answer {
  /** `open`: the word may go on, so no blank comes behind it. `files`: the shell completes names of files. */
  readonly mode: 'words' | 'open' | 'files';
  readonly candidates: readonly Candidate[];
}

/** Says what can stand at the end of a line. Names that cannot be had, or not in time, are left out in silence. */
export async function answerTo({ words, current }: Line, stop: AbortSignal): Promise<Answer> {
  const { program, own } = await buildProgram(words, { act: async () => {}, version: '' });
  if (own.length < words.length) return { mode: 'files', candidates: [] };
  const place = placeOf(program, own, current);
  if (place.kind === 'words') return { mode: 'words', candidates: place.words };
  const { of, before, given } = place;
  const values = (candidates: readonly Candidate[]) =>
    candidates.filter(({ word }) => !given.includes(word)).map((one) => ({ ...one, word: before + one.word }));
  if (of.argChoices !== undefined)
    return { mode: 'words', candidates: values(of.argChoices.map((word) => ({ word }))) };
  const kind = nameKindOf(of);
  if (kind === undefined) return { mode: isFile(of) ? 'files' : 'words', candidates: [] };
  const names = await askInTime({ kind, typed: current.slice(before.length), words: own }, stop);
  return { mode: OPEN_KINDS.includes(kind) ? 'open' : 'words', candidates: values(names) };
}

function isFile(of: Extract<Place, { kind: 'value' }>['of']): boolean {
  const name = 'flags' in of ? (/<([^>.]+)/.exec(of.flags)?.[1] ?? '') : of.name();
  return FILE_NAME.test(name);
}

interface Question {
  readonly kind: NameKind;
  readonly typed: string;
  /** Say where Reeve is, and who asks. */
  readonly words: readonly string[];
}

async function askInTime({ kind, typed, words }: Question, stop: AbortSignal): Promise<readonly Candidate[]> {
  const { askerOf } = await import('./name-lookup.ts');
  const ask = await askerOf(kind);
  const inTime = AbortSignal.any([stop, timeoutSignal(ASKING_MS_MAX)]);
  const asking = async () => ask(contextOf(settingsIn(words), inTime), typed);
  return interruptible(asking(), inTime).catch(() => []);
}

/** What a line says of where Reeve is, and who asks; the line need not be whole. */
function settingsIn(words: readonly string[]): RawSettings {
  const command = withSettings(new Command())
    .exitOverride()
    .configureOutput({ writeErr: () => {} });
  command.parseOptions([...words]);
  return command.opts();
}
