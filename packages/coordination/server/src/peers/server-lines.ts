import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { decodeText, messageOf } from '@reeve/base';
import type { EnsembleMember } from '@reeve/zab';
import type { ConfigProblem } from '../config/config-error.ts';
import { formatMemberAddress, type MemberAddress, parseMemberAddress } from './member-address.ts';

export interface ConfigLine {
  readonly key: string;
  readonly value: string;
  readonly line: number;
  /** The file, if it is not the main configuration file. */
  readonly file?: string;
}

/** A `server.N` line. */
export interface ServerLine extends ConfigLine {
  readonly id: number;
  readonly place: MemberAddress;
}

/** Reads a small file named by the configuration. Throws on failure. */
export type ReadText = (file: string) => string;

/** Reads from the file system. */
export const readText: ReadText = (file) => decodeText(readFileSync(file), { source: file });

const IDS = { min: 1, max: 255 } as const;
const LINE_ALLOWED = 'must be host:peerPort:electionPort[:role][;clientPort], such as zk1:2888:3888:participant;2181';

/** Parses a `server.N` line. Of several addresses, the first is used. */
export function serverLine(line: ConfigLine): ServerLine | ConfigProblem {
  const id = Number(line.key.slice('server.'.length));
  if (id < IDS.min || id > IDS.max) return { ...line, allowed: `the server id must be from ${IDS.min} to ${IDS.max}` };
  const place = parseMemberAddress(line.value.replace(/\|[^;]*/, ''));
  return place === undefined ? { ...line, allowed: LINE_ALLOWED } : { ...line, id, place };
}

export function toMembers(lines: readonly ServerLine[]): EnsembleMember[] {
  return lines.map(({ id, place }) => ({ id, role: place.role, place: formatMemberAddress(place) }));
}

/** Checks a set of individually valid `server.N` lines for conflicts. */
export function lineProblems(lines: readonly ServerLine[], standalone: 'allowed' | 'never'): ConfigProblem[] {
  const participants = lines.filter(({ place }) => place.role === 'participant').length;
  const first = lines[0];
  const problems = [...repeatedIds(lines), ...repeatedPorts(lines)];
  if (first !== undefined && participants === 0) {
    problems.push({ ...first, allowed: 'the ensemble has no voting member; make at least one member a participant' });
  } else if (first !== undefined && participants === 1 && lines.length > 1 && standalone === 'allowed') {
    const allowed = 'observers require more than one participant, or standaloneEnabled=false';
    problems.push({ ...first, allowed });
  }
  return problems;
}

function repeatedIds(lines: readonly ServerLine[]): ConfigProblem[] {
  const duplicates = lines.filter(({ id }, at) => lines.findIndex((line) => line.id === id) < at);
  return duplicates.map((line) => ({ ...line, allowed: 'duplicate server id; each member needs its own' }));
}

function repeatedPorts(lines: readonly ServerLine[]): ConfigProblem[] {
  const taken = new Map<string, string>();
  const problems: ConfigProblem[] = [];
  for (const line of lines) {
    const { host, peerPort, electionPort } = line.place;
    for (const address of [`${host}:${peerPort}`, `${host}:${electionPort}`]) {
      const other = taken.get(address);
      if (other !== undefined && !address.endsWith(':0')) {
        problems.push({ ...line, allowed: `${address} is already used by ${other}` });
      }
      taken.set(address, line.key);
    }
  }
  return problems;
}

/** Reads this member's id from the `myid` file in its data directory. */
export function ownId(dataDir: string, lines: readonly ServerLine[], read: ReadText): number | ConfigProblem {
  const file = join(dataDir, 'myid');
  const known = lines.map(({ id }) => id).join(', ');
  const advice = `write this server's id (one of ${known}) to ${file}`;
  let text: string;
  try {
    text = read(file).trim();
  } catch (error) {
    return { key: 'myid', value: '', line: 0, allowed: `${messageOf(error)}: ${advice}` };
  }
  const id = Number(text);
  if (/^\d+$/.test(text) && lines.some((line) => line.id === id)) return id;
  return { key: 'myid', value: text.slice(0, 40), line: 0, allowed: `no server.N line has this id; ${advice}` };
}
