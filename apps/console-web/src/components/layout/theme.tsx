import { persistentStore, useStore } from '../../data/store.ts';
import { Button } from '../controls.tsx';

const THEMES = ['system', 'light', 'dark'] as const;
const theme = persistentStore<(typeof THEMES)[number]>('theme', 'system');

const apply = () => {
  document.documentElement.style.colorScheme = theme.value === 'system' ? '' : theme.value;
};
theme.follow(apply);
apply();

/** Cycles through the system, light and dark themes. */
export function Theme() {
  const now = useStore(theme);
  const next = THEMES[(THEMES.indexOf(now) + 1) % THEMES.length] ?? 'system';
  return (
    <Button class="quiet" onClick={() => theme.set(next)}>
      Theme: {now}
    </Button>
  );
}
