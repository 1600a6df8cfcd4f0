import { codeOf, messageOf } from '@reeve/base';

/** By the error codes of PostgreSQL and MySQL, or by the message of an error without one. */
const ADVICE: readonly (readonly [codes: RegExp, advice: string])[] = [
  [
    /^(42P01|3F000|ER_NO_SUCH_TABLE)$/,
    'Create the tables that "reeve outbox schema" prints. If they exist under another name or schema, set `table` (--table SCHEMA.NAME).',
  ],
  [/^(42703|ER_BAD_FIELD_ERROR)$/, 'Give the tables the columns that "reeve outbox schema" prints.'],
  [
    /^42501$/,
    'Grant the database user USAGE on the schema, and SELECT, INSERT, UPDATE and DELETE on the outbox table and its owner table. With row-level security, each also needs "CREATE POLICY relay ON table TO user USING (true)", and no restrictive policy for that user.',
  ],
  [
    /^ER_(TABLE|COLUMN|DB)ACCESS_DENIED_ERROR$/,
    'Grant the database user SELECT, INSERT, UPDATE and DELETE on the outbox table and its owner table.',
  ],
  [
    /^(55P03|40P01|57014|ER_LOCK_(WAIT_TIMEOUT|DEADLOCK)|ER_(STATEMENT|QUERY)_TIMEOUT)$/,
    'Look for a transaction or a migration that locks the outbox table or its rows, and check the load of the database.',
  ],
  [/^(28...|ER_ACCESS_DENIED\w*)$/, 'Check the user and the password in the database URL.'],
  [
    /^(53300|ER_CON_COUNT_ERROR|ER_TOO_MANY_USER_CONNECTIONS|ER_USER_LIMIT_REACHED)$/,
    'Raise the connection limit of the database, or close other connections.',
  ],
  [/^(53100|ER_DISK_FULL|ER_RECORD_FILE_FULL)$/, 'Free disk space on the database server.'],
  [
    /^PUBLIC_KEY_RETRIEVAL_NOT_ALLOWED$/,
    'Of these, the relay supports TLS: add ssl-mode=VERIFY_IDENTITY and ssl-ca to the URL, or connect through a socket.',
  ],
  [
    /^HANDSHAKE_NO_SSL_SUPPORT$/,
    'Enable TLS on the server. To connect without it over a trusted network, add ssl-mode=DISABLED to the URL.',
  ],
  [
    /^HANDSHAKE_SSL_ERROR$/,
    "Use a host name from the server's certificate, and add ssl-ca=FILE to the URL, with the authority that issued it.",
  ],
  [
    /CERT|^UNABLE_TO_VERIFY_LEAF_SIGNATURE$/,
    "Use a host name from the server's certificate, and add sslrootcert=FILE to the URL, with the authority that issued it.",
  ],
  [
    /^The server does not support SSL/,
    'Enable TLS on the server. To connect without it over a trusted network, add sslmode=disable to the URL.',
  ],
  [/^no_response$/, 'Check that the database is reachable, and that nothing locks the outbox table.'],
];

/** Says how to fix the error of a statement. */
export function adviseOn(error: unknown): string {
  const code = codeOf(error) ?? messageOf(error);
  const [, advice] = ADVICE.find(([codes]) => codes.test(code)) ?? [];
  return advice ?? 'Check that the database is running, and that its URL names the primary server.';
}
