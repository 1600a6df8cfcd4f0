import { signIn } from './actions';

export default function SignIn() {
  return (
    <form action={signIn}>
      <label htmlFor="tenant">Company</label>
      <input
        id="tenant"
        name="tenant"
        defaultValue="acme"
        pattern="[a-z0-9\-]{1,30}"
        title="Lower-case letters and digits"
        required
      />
      <button type="submit">Start a chat</button>
    </form>
  );
}
