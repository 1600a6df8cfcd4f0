import type { Acl } from '@reeve/client';
import { CliError } from '@reeve/command/cli-error';
import * as z from 'zod';
import { parseAcl } from '../input/access-list.ts';
import { permsText } from '../output/znode.ts';
import { type DataText, fromDataText, toDataText } from './data-text.ts';

/** The current format version. */
const VERSION = 1;

export interface ExportedZnode {
  /** Relative to the export root. Empty for the root itself. */
  readonly path: string;
  readonly data: Buffer | null;
  /** Undefined means the open ACL. */
  readonly acl: readonly Acl[] | undefined;
}

export interface ExportHead {
  /** The root of the export. */
  readonly path: string;
  /** ISO 8601. */
  readonly exportedAt: string;
}

const head = z.object({
  kind: z.literal('reeve-znodes'),
  version: z.literal(VERSION),
  path: z.string().startsWith('/'),
  exportedAt: z.string(),
});

const data = z.union([z.object({ data: z.string().nullable() }), z.object({ base64: z.base64() })]);
const znode = z.object({ path: z.string().regex(/^$|^\/[^/]/), acl: z.array(z.string()).min(1).optional() }).and(data);
const end = z.object({ kind: z.literal('end'), znodes: z.int().min(0) });

/** The first line of an export. */
export function headLine({ path, exportedAt }: ExportHead): string {
  return JSON.stringify({ kind: 'reeve-znodes', version: VERSION, path, exportedAt });
}

export function znodeLine({ path, data, acl }: ExportedZnode): string {
  const list = acl?.map(({ perms, id }) => `${id.scheme}:${id.id}:${permsText(perms)}`);
  return JSON.stringify({ path, ...toDataText(data), ...(list !== undefined && { acl: list }) });
}

/** The trailer, which detects a truncated export. */
export function endLine(znodes: number): string {
  return JSON.stringify({ kind: 'end', znodes });
}

/** A parsed export file. */
export interface Export extends ExportHead {
  /** Parents before their children. */
  readonly znodes: readonly ExportedZnode[];
}

/** Parses the output of `reeve znode export`. @throws CliError `input_invalid` with the line number */
export async function readExport(lines: AsyncIterable<string>, source: string): Promise<Export> {
  const znodes: ExportedZnode[] = [];
  let first: ExportHead | undefined;
  let last: { readonly znodes: number } | undefined;
  let number = 0;
  for await (const text of lines) {
    number += 1;
    if (text.trim() === '') continue;
    const at = `${source}, line ${number}`;
    if (last !== undefined) throw invalid(`${at}: unexpected data after the end marker`);
    const value = parseJson(text, at);
    if (first === undefined) first = parseHead(value, source);
    else if (isEnd(value)) last = validate(end, value, at);
    else znodes.push(parseZnode(value, at));
  }
  if (first === undefined) throw invalid(`${source} is empty`);
  if (last === undefined) throw invalid(`${source} is truncated: the end marker is missing`);
  if (last.znodes !== znodes.length)
    throw invalid(`${source} is incomplete: found ${znodes.length} of ${last.znodes} znodes`);
  return { ...first, znodes };
}

function parseHead(value: unknown, source: string): ExportHead {
  const result = head.safeParse(value);
  if (result.success) return result.data;
  throw invalid(`${source} is not a znode export, or uses an unsupported format version`);
}

function parseZnode(value: unknown, at: string): ExportedZnode {
  const { path, acl, ...rest } = validate(znode, value, at);
  return { path, data: fromDataText(rest as DataText), acl: acl?.map(parseAcl) };
}

function isEnd(value: unknown): boolean {
  return typeof value === 'object' && value !== null && 'kind' in value;
}

function parseJson(text: string, at: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    throw invalid(`${at} is not valid JSON`);
  }
}

function validate<T>(schema: z.ZodType<T>, value: unknown, at: string): T {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  const where = issue === undefined || issue.path.length === 0 ? '' : ` ${issue.path.join('.')}:`;
  throw invalid(`${at}:${where} ${issue?.message}`);
}

function invalid(message: string): CliError {
  const advice = 'Use a complete file written by "reeve znode export".';
  return new CliError({ code: 'input_invalid', advice }, message);
}
