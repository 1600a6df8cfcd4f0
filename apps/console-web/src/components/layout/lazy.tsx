import type { FunctionComponent } from 'preact';
import { useEffect } from 'preact/hooks';
import { Store, useStore } from '../../data/store.ts';
import { Button } from '../controls.tsx';
import { Loading } from '../text/text.tsx';

/** Wraps a component whose code is downloaded on first use: `lazy(async () => (await import('./a.tsx')).A)`. */
export function lazy<Props extends object>(load: () => Promise<FunctionComponent<Props>>): FunctionComponent<Props> {
  const code = new Store<FunctionComponent<Props> | 'loading' | 'failed'>('loading');
  return function Lazy(props: Props) {
    const Loaded = useStore(code);
    useEffect(() => {
      load().then(
        (component) => code.set(component),
        () => code.set('failed'),
      );
    }, []);
    if (Loaded === 'loading') return <Loading />;
    return Loaded === 'failed' ? <LoadFailure /> : <Loaded {...props} />;
  };
}

/** File names contain a hash, so an upgrade removes the files that an open tab refers to. */
function LoadFailure() {
  return (
    <p class="error-text" role="alert">
      Cannot load this part of the page. The console is offline or has been upgraded.{' '}
      <Button onClick={() => location.reload()}>Reload</Button>
    </p>
  );
}
