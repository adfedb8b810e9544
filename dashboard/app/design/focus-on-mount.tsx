import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

/**
 * Moves the focus to content that replaces a form or a loading state, or to its first heading if it is a
 * whole page. The focused button is gone, so screen reader users and anybody who scrolled down to it would
 * otherwise miss the change.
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
