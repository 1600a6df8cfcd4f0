import { addSignOut, NO_SIGN_OUTS } from '../../src/auth/users/sign-outs.ts';

/** Stands in for the sign-outs in the coordinators. */
export class MemoryDirectory {
  signOuts = NO_SIGN_OUTS;

  async getSignOuts() {
    return this.signOuts;
  }

  async readStamp() {
    return this.signOuts.latest;
  }

  async signOut(names: readonly string[], now: number) {
    for (const name of names) this.signOutName(name, now);
    return true;
  }

  signOutName(name: string, now: number): void {
    this.signOuts = addSignOut(this.signOuts, name, { now, writtenAt: 0 });
  }

  noteSeen(): void {}
}
