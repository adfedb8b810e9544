import { useEffect, useRef, useState } from 'preact/hooks';
import { call } from '../worker/rpc/call.ts';
import type { DraftValues } from '../worker/browser-store/drafts.ts';
import { requestPersistentStorage } from './persist-storage.ts';
import { session } from './session.ts';

/** Not at every key, and soon enough that little is lost. */
const SAVE_AFTER_MS = 600;
/** Beside the fields of a draft that was being sent: no answer came, and it may have arrived. */
const SENT = ' sent';

export interface DraftState {
  /** When what is shown was typed, and whether it may have arrived; undefined unless it was brought back. */
  restored: { atMs: number; mayBeSent: boolean } | undefined;
  /**
   * It is on its way: from now on nobody can say of it that it was not sent, until something is typed again.
   * @returns the id of this submission, which is the same when the draft is sent again
   */
  sending(): Promise<string>;
  /** The form was sent, or is to be begun anew: nothing of it stays. */
  drop(): void;
}

const isBlank = (values: DraftValues): boolean => Object.values(values).every((text) => text.trim() === '');

/**
 * Keeps what is typed into a form, sealed by the worker, and brings it back after a reload. `values` has only what the
 * person typed: empty, when there is nothing to keep.
 */
export function useDraft<V extends DraftValues>(
  form: string,
  values: V,
  restore: (values: Partial<V>) => void,
): DraftState {
  const [restored, setRestored] = useState<DraftState['restored']>();
  /** Nothing is written before it is known what was there, nor after the form was sent. */
  const phase = useRef<'looking' | 'keeping' | 'sent'>('looking');
  const unsaved = useRef<(() => void) | undefined>(undefined);
  /** As it was when it was sent. */
  const sent = useRef('');
  const submission = useRef<string>(undefined);
  const text = JSON.stringify(values);
  const last = useRef(text);
  last.current = text;
  useEffect(() => {
    phase.current = 'looking';
    let isCurrent = true;
    const begun = last.current;
    void call('draft.load', { form })
      .catch(() => null)
      .then((draft) => {
        if (!isCurrent) return;
        phase.current = 'keeping';
        // Who has begun to type anew wants that, not what was before.
        if (last.current !== begun) return unsaved.current?.();
        if (draft === null) return;
        const { [SENT]: mark, ...typed } = draft.values;
        const mayBeSent = mark !== undefined;
        // Earlier releases stored a constant mark.
        if (mark !== SENT) submission.current = mark;
        if (mayBeSent) sent.current = JSON.stringify({ ...(JSON.parse(begun) as V), ...typed });
        setRestored({ atMs: draft.savedAtMs, mayBeSent });
        restore(typed as Partial<V>);
      });
    return () => {
      isCurrent = false;
    };
  }, [form]);
  useEffect(() => {
    if (phase.current === 'sent' && isBlank(values)) return;
    const save = (): void => {
      if (phase.current !== 'keeping' || sent.current === text) return;
      if (session.value.kind !== 'signed-in') return;
      // Typed on: the same text again is a new one.
      sent.current = '';
      const kept = isBlank(values)
        ? call('draft.drop', { form })
        : call('draft.save', { form, values }).then(() => undefined);
      void kept.then(requestPersistentStorage, () => undefined);
    };
    if (phase.current === 'sent') phase.current = 'keeping';
    unsaved.current = save;
    const timer = window.setTimeout(() => {
      // On a slow device it is saved when the look is over.
      if (phase.current === 'looking') return;
      unsaved.current = undefined;
      save();
    }, SAVE_AFTER_MS);
    return () => window.clearTimeout(timer);
  }, [text]);
  // Whoever leaves the page at once has typed it all the same.
  useEffect(() => () => unsaved.current?.(), []);
  const sending = async (): Promise<string> => {
    sent.current = text;
    const id = (submission.current ??= crypto.randomUUID());
    if (isBlank(values)) return id;
    await call('draft.save', { form, values: { ...values, [SENT]: id } }).catch(() => undefined);
    return id;
  };
  const drop = (): void => {
    phase.current = 'sent';
    submission.current = undefined;
    sent.current = '';
    unsaved.current = undefined;
    setRestored(undefined);
    void call('draft.drop', { form }).catch(() => undefined);
  };
  return { restored, sending, drop };
}
