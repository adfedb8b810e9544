import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { Button } from './button.tsx';

/**
 * A modal dialog for one decision; Escape and the second button cancel it. Focus starts on the question, so
 * that holding the key that opened it cannot trigger an irreversible action.
 */
export function Dialog(props: {
  title: string;
  isOpen: boolean;
  onClose: () => void;
  closeLabel: string;
  /**
   * Shows the dialog as a side panel (a bottom sheet on phones) with the close button at the top. Use it for
   * whole forms.
   */
  isSheet?: boolean;
  children: ComponentChildren;
}) {
  const titleId = useId();
  const isSheet = props.isSheet === true;
  const box = useRef<HTMLDialogElement>(null);
  const heading = useRef<HTMLHeadingElement>(null);
  useLayoutEffect(() => {
    const dialog = box.current;
    if (dialog === null) return;
    if (props.isOpen && !dialog.open) {
      // A locked page is outside the document. Its open dialogs become modal when it returns.
      if (dialog.isConnected) dialog.showModal();
      else dialog.open = true;
      heading.current?.focus();
    }
    if (!props.isOpen && dialog.open) dialog.close();
  }, [props.isOpen]);
  // Close the dialog before it is removed, so that the browser restores the focus.
  useLayoutEffect(() => () => box.current?.close(), []);
  // The close event fires a frame later, by which time the dialog may have been reopened.
  const onClosed = (): void => {
    if (box.current?.open === false) props.onClose();
  };
  return (
    <dialog
      class={isSheet ? 'dialog is-sheet' : 'dialog'}
      ref={box}
      aria-labelledby={titleId}
      onClose={onClosed}
    >
      {props.isOpen ? (
        <>
          <div class="dialog-head">
            <h2 id={titleId} ref={heading} tabIndex={-1}>
              {props.title}
            </h2>
            {isSheet ? (
              <Button kind="quiet" icon="close" onClick={props.onClose}>
                {props.closeLabel}
              </Button>
            ) : null}
          </div>
          {props.children}
          {isSheet ? null : (
            <Button kind="quiet" onClick={props.onClose}>
              {props.closeLabel}
            </Button>
          )}
        </>
      ) : null}
    </dialog>
  );
}
