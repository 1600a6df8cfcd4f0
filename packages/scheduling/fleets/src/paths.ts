/** The folders of fleets. `agents` holds ephemerals, one for each agent in touch. */
export const FLEET_FOLDERS = ['fleets', 'fleet-states', 'hosts', 'host-plans', 'agents'] as const;

/** One of them. */
export type FleetFolder = (typeof FLEET_FOLDERS)[number];

/** Where fleets are kept, below the root of the platform. */
export class FleetPlaces {
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  get folders(): readonly string[] {
    return FLEET_FOLDERS.map((folder) => this.folder(folder));
  }

  folder(folder: FleetFolder): string {
    return `${this.#root}/${folder}`;
  }

  /** What agents and those who ask them prove to each other that they may read the tree. */
  get token(): string {
    return `${this.#root}/fleet-token`;
  }

  /** Where something of a fleet or a host with this name lies. */
  path(folder: FleetFolder, name: string): string {
    return `${this.#root}/${folder}/${name}`;
  }

  /** What lies at this path; undefined for all other paths. */
  locate(path: string): { readonly folder: FleetFolder; readonly name: string } | undefined {
    // Asked for each change of the tree: it makes no text of its own.
    const at = this.#root.length + 1;
    const folder = FLEET_FOLDERS.find((known) => path.startsWith(known, at) && path[at + known.length] === '/');
    if (folder === undefined || !path.startsWith(this.#root)) return undefined;
    return { folder, name: path.slice(at + folder.length + 1) };
  }
}
