import { duration, sessionDuration } from '@reeve/command/input/duration';
import { wholeNumber } from '@reeve/command/input/numbers';
import { nameArgument } from '@reeve/command/name-kinds';
import { Option } from 'commander';
import { addAcl } from '../../input/access-list.ts';
import { CONFLICT_CHOICES } from '../../znodes/conflict-choice.ts';
import type { CliCommand } from '../action.ts';
import type { RawCreate, RawSet } from './write.ts';

const LINES_DEFAULT = 1_000;
const version = wholeNumber({ min: 0, max: 0x7fffffff });
const depth = wholeNumber({ min: 0, max: 10_000 });
const lines = wholeNumber({ min: 1, max: 10_000_000 });
const DATA_ARGUMENT = 'Data: literal text, @FILE, or - for standard input';

export function addZnode(program: CliCommand): void {
  const znode = program
    .command('znode')
    .summary('Read, write and watch znodes')
    .description('Read, write and watch znodes. Paths are absolute and ignore --root.');
  addReadCommands(znode);
  addWriteCommands(znode);
  addWatch(znode);
  addTransferCommands(znode);
}

function addReadCommands(znode: CliCommand): void {
  znode
    .command('ls')
    .summary('List the children of a znode')
    .description('List the children of a znode, sorted by name.')
    .addArgument(nameArgument('znode', '[path]', 'Znode path').default('/'))
    .option('-l, --long', 'Show size, child count, version, modification time and owner')
    .examples('reeve znode ls', 'reeve znode ls -l /shop/tills')
    .load(async () => (await import('./read.ts')).listZnodes);
  znode
    .command('get')
    .summary('Print the data of a znode')
    .description('Print the raw data of a znode.')
    .nameArgument('znode', '<path>', 'Znode path')
    .option('--stat', 'Print the metadata and ACL instead')
    .examples(
      'reeve znode get /shop/limits',
      'reeve znode get --stat /shop/limits',
      'reeve znode get --json /shop/limits',
    )
    .load(async () => (await import('./read.ts')).getZnode);
  znode
    .command('tree')
    .summary('Print a subtree')
    .description('Print a znode and its descendants as a tree, with sizes.')
    .addArgument(nameArgument('znode', '[path]', 'Znode path').default('/'))
    .option('-d, --depth <levels>', 'Maximum depth', depth)
    .option('-n, --limit <number>', 'Maximum number of znodes to print', lines, LINES_DEFAULT)
    .examples('reeve znode tree /shop', 'reeve znode tree --depth 1')
    .load(async () => (await import('./read.ts')).drawTree);
}

function addWriteCommands(znode: CliCommand): void {
  znode
    .command('create')
    .summary('Create a znode')
    .description(
      'Create a znode and print its path. An ephemeral znode exists while the command after "--" runs, or with ' +
        '--hold until interrupted. The command receives the path in REEVE_ZNODE.',
    )
    .nameArgument('znode', '<path>', 'Znode path')
    .argument('[data]', DATA_ARGUMENT)
    .option('-p, --parents', 'Create missing parents')
    .option('-s, --sequential', 'Append a sequence number to the name')
    .option('-e, --ephemeral', 'Delete the znode when this session ends')
    .option('--hold', 'Keep an ephemeral znode until interrupted')
    .option(
      '--session-timeout <duration>',
      'How long an ephemeral znode survives if this process is killed',
      sessionDuration,
    )
    .option('--container', 'Delete the znode some time after its last child is deleted')
    .option(
      '--ttl <duration>',
      'Delete the znode once it has no children and has not been modified for this long',
      duration,
    )
    .option('--acl <entry>', 'ACL entry as scheme:id:perms (can be repeated; default: world:anyone:rwcda)', addAcl)
    .examples(
      'reeve znode create --parents /shop/limits \'{"max": 3}\'',
      'reeve znode create --sequential /shop/orders/order- @order.json',
      'reeve znode create --ephemeral /shop/tills/4 open -- ./till.sh',
    )
    .run(async (context, path: string, argument: string | undefined, raw: RawCreate) =>
      (await import('./write.ts')).createZnode(context, { path, argument, raw, line: context.line }),
    );
  znode
    .command('set')
    .summary('Set the data of a znode')
    .description('Set the data of a znode.')
    .nameArgument('znode', '<path>', 'Znode path')
    .argument('<data>', DATA_ARGUMENT)
    .option('--version <number>', 'Fail unless the znode has this version', version)
    .option('--create', 'Create the znode and its parents if they are missing')
    .examples('reeve znode set /shop/limits \'{"max": 4}\'', 'reeve znode set /shop/logo - < logo.png')
    .run(async (context, path: string, data: string, raw: RawSet) =>
      (await import('./write.ts')).setZnode(context, [path, data], raw),
    );
  znode
    .command('delete')
    .summary('Delete a znode or subtree')
    .description('Delete a znode, or a subtree with --recursive. Does not ask for confirmation.')
    .nameArgument('znode', '<path>', 'Znode path')
    .option('-r, --recursive', 'Also delete all descendants, deepest first; not atomic')
    .option('--version <number>', 'Fail unless the znode has this version', version)
    .examples('reeve znode delete /shop/limits', 'reeve znode delete --recursive /shop')
    .load(async () => (await import('./write.ts')).deleteZnode);
}

function addWatch(znode: CliCommand): void {
  znode
    .command('watch')
    .summary('Watch a subtree for changes')
    .description(
      'Print changes to a znode and its descendants: + created, * modified, - deleted. Reconnects automatically ' +
        'and reports missed changes. Rapid changes to one znode may be merged.',
    )
    .nameArgument('znode', '<path>', 'Znode path; it does not have to exist')
    .option('-d, --depth <levels>', 'Maximum depth; 0 watches only the znode itself', depth)
    .option('--data', 'Also print znode data')
    .option('--names', 'Track only names, for large trees; modifications missed while disconnected are not reported')
    .option('--initial', 'Print the existing znodes first')
    .option('-n, --count <number>', 'Exit after this many changes', lines)
    .option('--timeout <duration>', 'Exit with 124 after this time', duration)
    .examples('reeve znode watch /shop', 'reeve znode watch --depth 0 --count 1 /shop/limits')
    .load(async () => (await import('./watch.ts')).watchZnodes);
}

function addTransferCommands(znode: CliCommand): void {
  znode
    .command('export')
    .summary('Export a subtree as NDJSON')
    .description(
      'Export a subtree with its ACLs as NDJSON, parents first. This is not a consistent snapshot. It skips ' +
        'ephemeral znodes and does not preserve sequence counters, containers or TTLs; for those, use "reeve ' +
        'migrate" or "reeve coordinator backup".',
    )
    .nameArgument('znode', '<path>', 'Znode path')
    .option('-o, --out <file>', 'Write to this file atomically')
    .examples('reeve znode export /shop > shop.jsonl', 'reeve znode export /shop --out shop.jsonl')
    .load(async () => (await import('./transfer.ts')).exportZnodes);
  znode
    .command('import')
    .summary('Import an exported subtree')
    .description(
      'Create the znodes in an export. Identical znodes are skipped, so running the import again resumes it.',
    )
    .argument('<file>', 'Output of "reeve znode export", or - for standard input')
    .nameOption('znode', '--into <path>', 'Destination path (default: the exported path)')
    .addOption(
      new Option('--conflicts <choice>', 'How to handle existing znodes that differ')
        .choices(CONFLICT_CHOICES)
        .default('refuse', 'refuse, before writing anything'),
    )
    .option('--dry-run', 'Show the changes without writing')
    .examples('reeve znode import shop.jsonl --dry-run', 'reeve znode import shop.jsonl --into /copy')
    .load(async () => (await import('./transfer.ts')).importZnodes);
}
