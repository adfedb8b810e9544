import { useState } from 'preact/hooks';

export interface ConfirmationState<T> {
  /** What is asked about now. */
  asked: T | undefined;
  ask: (about: T) => void;
  /** Of the last thing that was done. */
  height: number | undefined;
  /** What it was done to: the list may take seconds to say so. */
  changed: readonly T[];
  onClose: () => void;
  onDone: (done: { height: number }) => void;
}

/** State for a list whose rows are changed after a confirmation, and which is then reloaded. */
export function useConfirmation<T>(reload: () => void): ConfirmationState<T> {
  const [asked, setAsked] = useState<T>();
  const [height, setHeight] = useState<number>();
  const [changed, setChanged] = useState<readonly T[]>([]);
  return {
    asked,
    ask: setAsked,
    height,
    changed,
    onClose: () => setAsked(undefined),
    onDone: (done) => {
      setAsked(undefined);
      if (asked !== undefined) setChanged([...changed, asked]);
      setHeight(done.height);
      reload();
    },
  };
}
