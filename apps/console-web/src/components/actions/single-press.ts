/**
 * Ignores the second click of a double click on a button that acts, and the repeats of a held Enter key there. A fast
 * change has ended before they arrive, and they would hit the button that has taken its place.
 */
export function ignoreRepeatedPresses(): void {
  const ignore = (event: Event, selector: string) => {
    if (!(event.target instanceof Element) || event.target.closest(selector) === null) return;
    event.preventDefault();
    event.stopPropagation();
  };
  addEventListener(
    'click',
    (event) => event.detail > 1 && ignore(event, 'button:is(.primary, [data-guarded]), .actions button'),
    { capture: true },
  );
  addEventListener('keydown', (event) => event.repeat && event.key === 'Enter' && ignore(event, 'button, input'), {
    capture: true,
  });
}
