import { useState } from 'preact/hooks';

export interface Asking<T> {
  /** What is asked about now. */
  asked: T | undefined;
  ask: (about: T) => void;
  /** Of the last thing that was done. */
  height: number | undefined;
  onClose: () => void;
  onDone: (done: { height: number }) => void;
}

/** A list whose lines are changed after a question, and which is read again then. */
export function useQuestion<T>(reload: () => void): Asking<T> {
  const [asked, setAsked] = useState<T>();
  const [height, setHeight] = useState<number>();
  return {
    asked,
    ask: setAsked,
    height,
    onClose: () => setAsked(undefined),
    onDone: (done) => {
      setAsked(undefined);
      setHeight(done.height);
      reload();
    },
  };
}
