import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

/**
 * What takes the place of a form, or of a wait, takes the focus, on its first heading where it is a whole page: the button that had it is
 * gone, and who does not see the page, or has scrolled down to that button, would learn nothing.
 */
export function FocusOnMount({ children }: { children: ComponentChildren }) {
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => (box.current?.querySelector('h1') ?? box.current)?.focus(), []);
  return (
    <div class="outcome stack" tabIndex={-1} ref={box}>
      {children}
    </div>
  );
}
