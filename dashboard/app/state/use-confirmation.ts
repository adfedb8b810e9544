import { useState } from 'preact/hooks';

/** Called after a change, with the height of its block. */
export type OnCommitted = (done: { height: number }) => void;

export interface ConfirmationState<T> {
  /** The item that is awaiting confirmation. */
  asked: T | undefined;
  ask: (about: T) => void;
  /** The block height of the last change. */
  height: number | undefined;
  /** The changed items, which the list may take seconds to reflect. */
  changed: readonly T[];
  onClose: () => void;
  onDone: OnCommitted;
}

/**
 * Tracks the block height of the last change made on a page, and reloads the page after each change. A failed
 * change is `undefined`, and clears the height.
 */
export function useCommit(reload: () => void): {
  height: number | undefined;
  onDone: (done: { height: number } | undefined) => void;
} {
  const [height, setHeight] = useState<number>();
  const onDone = (done: { height: number } | undefined): void => {
    setHeight(done?.height);
    if (done !== undefined) reload();
  };
  return { height, onDone };
}

/** State for a list whose rows are changed after a confirmation, and which is then reloaded. */
export function useConfirmation<T>(reload: () => void): ConfirmationState<T> {
  const [asked, setAsked] = useState<T>();
  const { height, onDone } = useCommit(reload);
  const [changed, setChanged] = useState<readonly T[]>([]);
  // A change can end after its dialog was closed and another was opened.
  const onClose = (): void => setAsked((now) => (now === asked ? undefined : now));
  return {
    asked,
    ask: setAsked,
    height,
    changed,
    onClose,
    onDone: (done) => {
      onClose();
      if (asked !== undefined) setChanged((before) => [...before, asked]);
      onDone(done);
    },
  };
}
