import type { Sql } from './driver.ts';

/** Collects the characters beyond ASCII of a single-byte encoding. Some of its bytes may have none. */
const LIST_CHARACTERS = `DO $$ DECLARE known TEXT := ''; BEGIN
    FOR code IN 128..255 LOOP
      BEGIN
        PERFORM convert_to(chr(code), 'UTF8');
        known := known || chr(code);
      EXCEPTION WHEN data_exception OR program_limit_exceeded THEN NULL;
      END;
    END LOOP;
    PERFORM set_config('reeve.characters', known, true);
  END $$`;

/**
 * Returns a wrapper that lets a database store any text, whatever its encoding. Characters that the encoding lacks are
 * stored as `\uXXXX`, which leaves JSON valid and equal. `sql` must be a transaction.
 */
export async function adaptToEncoding(sql: Sql): Promise<(sql: Sql) => Sql> {
  const read = async (name: string) =>
    (await sql.query<{ value: string }>('SELECT current_setting(?) AS value', [name]))[0]?.value ?? '';
  if (['UTF8', 'SQL_ASCII'].includes(await read('server_encoding'))) return (plain) => plain;
  await sql.query(LIST_CHARACTERS);
  const lacking = new RegExp(`[^\\x00-\\x7f${await read('reeve.characters')}]`, 'g');
  const encode = (text: string) =>
    text.replace(lacking, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
  const decode = (text: string) =>
    text.replace(/\\\\|\\u[\da-f]{4}/g, (escaped) => {
      const character = JSON.parse(`"${escaped}"`) as string;
      return encode(character) === escaped ? character : escaped;
    });
  return (plain) => ({
    async query<Row>(text: string, values: Parameters<Sql['query']>[1] = []) {
      const rows = await plain.query<object>(
        text,
        values.map((value) => (typeof value === 'string' ? encode(value) : value)),
      );
      return rows.map((row) => mapTexts(row, decode) as Row);
    },
    insert: (table, rows) =>
      plain.insert(
        table,
        rows.map((row) => mapTexts(row, encode)),
      ),
  });
}

function mapTexts(row: object, map: (text: string) => string): object {
  return Object.fromEntries(
    Object.entries(row).map(([name, value]) => [name, typeof value === 'string' ? map(value) : value]),
  );
}
