import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { currentPath } from '../router/location.ts';
import { forgetPageWork, isPageKept, keepWorkAtLock, noteInput } from '../state/page-work.ts';
import { session } from '../state/session.ts';

/** The page's `main` element. During a lock it is empty, or outside the document if it holds the user's work. */
export function MainArea({ children }: { children: ComponentChildren }) {
  const main = useRef<HTMLElement>(null);
  const isKept = isPageKept.value;
  useLayoutEffect(keepWorkAtLock, []);
  useLayoutEffect(() => currentPath.subscribe(forgetPageWork), []);
  const reattach = useRef<() => void>(undefined);
  // This is not an effect's cleanup, which could run before another user's page has replaced the kept one.
  useLayoutEffect(() => {
    reattach.current?.();
    reattach.current = isKept && main.current !== null ? detach(main.current) : undefined;
  }, [isKept]);
  // The slot has no other child, so Preact never inserts anything relative to the detached element.
  return (
    <div class="main-slot">
      <main id="content" tabIndex={-1} ref={main} onInputCapture={noteInput}>
        {session.value.kind !== 'locked' || isKept ? children : null}
      </main>
    </div>
  );
}

/** Takes an element out of the document, and returns the function that puts it back. */
function detach(element: HTMLElement): () => void {
  const [slot, top, path] = [element.parentElement, window.scrollY, currentPath.peek()];
  element.remove();
  return () => {
    slot?.append(element);
    // A dialog stops being modal when it leaves the document.
    for (const dialog of element.querySelectorAll<HTMLDialogElement>('dialog[open]')) {
      dialog.close();
      dialog.showModal();
      dialog.querySelector('h2')?.focus();
    }
    if (currentPath.peek() === path) window.scrollTo({ top });
  };
}
