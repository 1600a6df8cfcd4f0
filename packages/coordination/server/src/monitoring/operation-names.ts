import { type OpName, opName } from '@reeve/wire';

/** ZooKeeper's abbreviations of operations. */
const SHORT_NAMES: Readonly<Partial<Record<OpName, string>>> = {
  create: 'CREA',
  create2: 'CRE2',
  createContainer: 'CREC',
  createTTL: 'CRET',
  delete: 'DELE',
  deleteContainer: 'DELC',
  exists: 'EXIS',
  getData: 'GETD',
  setData: 'SETD',
  getACL: 'GETA',
  setACL: 'SETA',
  getChildren: 'GETC',
  getChildren2: 'GETC',
  getAllChildrenNumber: 'GACN',
  getEphemerals: 'GETE',
  sync: 'SYNC',
  ping: 'PING',
  check: 'CHEC',
  multi: 'MULT',
  multiRead: 'MLTR',
  setWatches: 'SETW',
  setWatches2: 'STW2',
  addWatch: 'ADDW',
  checkWatches: 'CHKW',
  removeWatches: 'REMW',
  whoAmI: 'WHOA',
  closeSession: 'CLOS',
};

/** Returns the abbreviation of an opcode. `SESS` stands for the handshake. */
export function shortName(op: number): string {
  const name = opName(op);
  return name === undefined ? 'SESS' : (SHORT_NAMES[name] ?? 'NA');
}
