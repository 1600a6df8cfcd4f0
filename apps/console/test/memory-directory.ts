import { addSignOut, NO_SIGN_OUTS } from '../src/auth/users/sign-outs.ts';
import { toUserId, type User } from '../src/auth/users/user.ts';

/** Stands in for the sign-outs in the coordinators. */
export class MemoryDirectory {
  signOuts = NO_SIGN_OUTS;

  async getSignOuts() {
    return this.signOuts;
  }

  async readStamp() {
    return this.signOuts.latest;
  }

  async signOut(user: User, now: number) {
    this.signOutName(toUserId(user), now);
    return true;
  }

  signOutName(name: string, now: number): void {
    this.signOuts = addSignOut(this.signOuts, name, { now, writtenAt: 0 });
  }

  noteSeen(): void {}
}
