/** The state of a form, kept as a sealed draft in this browser until the form is sent or discarded. */
import { signal, type Signal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { bindFields, type FieldBinder, type TextKey } from '../design/forms/form.tsx';
import type { DraftValues } from '../worker/browser-store/drafts.ts';
import { call } from '../worker/rpc/call.ts';
import { decodeDraft, encodeDraft } from './draft-encoding.ts';
import { requestPersistentStorage } from './persist-storage.ts';
import { session } from './session.ts';
import { dismissWritesOf } from './unsaved-writes.ts';

/** One attempt to send a form. It stays the same until the form is edited, so nothing is stored twice. */
export interface Submission {
  id: string;
  /** When these values were first sent. It is the default for a time field that was not edited. */
  nowMs: number;
}

export interface FormState<V> {
  name: string | null;
  values: V;
  set: (part: Partial<V>) => void;
  /** The props that tie a text field to the value of the same name. */
  bind: FieldBinder<TextKey<V>>;
  /**
   * Set when the values came from a stored draft. `mayBeSent` is true if the draft was submitted but no
   * response arrived.
   */
  restored: { atMs: number; mayBeSent: boolean } | undefined;
  /** Call this before sending. It marks the draft as possibly submitted. */
  sending: () => Promise<Submission>;
  /** Deletes the draft and returns to the initial values. */
  clear: () => void;
}

interface DraftOptions {
  /** Converts a draft that an earlier release stored under other field names. */
  upgrade?: (stored: DraftValues) => DraftValues;
  /** Values kept from the entry before. They are stored with the first edit, and are no draft by themselves. */
  carried?: object | undefined;
}

/**
 * Owns all the values of a form, and restores them after navigation, a reload or a lock. Values must survive JSON: use
 * null, not undefined, for "nothing chosen". Keep passphrases, card secrets and files out of it.
 *
 * @param name identifies the draft; include the patient and the edited record. Pass null until a patient is chosen: what
 * is entered meanwhile is not stored, and moves into that patient's draft.
 */
export function useDraft<V extends object>(
  name: string | null,
  initial: V,
  { upgrade = (stored) => stored, carried }: DraftOptions = {},
): FormState<V> {
  const current = useRef<Draft<V>>(undefined);
  if (current.current?.name !== name) current.current = new Draft(name, initial, current.current, carried);
  const draft = current.current;
  draft.initial = initial;
  const isSignedIn = session.value.kind === 'signed-in';
  useEffect(() => {
    if (isSignedIn) void draft.resume(upgrade);
  }, [draft, isSignedIn]);
  useEffect(() => {
    document.addEventListener('visibilitychange', draft.flush);
    return () => {
      document.removeEventListener('visibilitychange', draft.flush);
      draft.flush();
    };
  }, [draft]);
  const { values, set, sending, clear } = draft;
  return { name, values, set, bind: bindFields(values, set), restored: draft.restored.value, sending, clear };
}

const SAVE_DELAY_MS = 300;
/**
 * Draft keys that are stored alongside the fields while a submission is unconfirmed. Early releases had no
 * submission ids, and stored the key's own name as the value.
 */
const SENT_ID = ' sent';
const SENT_AT = ' sent at';
/** The field that confirms a warning. The first attempt may have caused that warning, so it is not an edit. */
const CONFIRMATION = 'confirmedWarning';

const signedInId = (): string | undefined => {
  const now = session.peek();
  return now.kind === 'signed-in' ? now.person.id : undefined;
};

class Draft<V extends object> {
  initial: V;
  readonly restored = signal<FormState<V>['restored']>(undefined);
  readonly name: string | null;
  readonly #edits: Signal<Partial<V>>;
  /**
   * The user who opened the form. Somebody else may sign in at the lock screen, and must not inherit the
   * draft.
   */
  #owner: string | undefined;
  #isLoaded = false;
  #isEdited: boolean;
  #isUnsaved: boolean;
  #timer = 0;
  #submission: Submission | undefined;

  constructor(name: string | null, initial: V, previous: Draft<V> | undefined, carried: object = {}) {
    const edits = previous?.name === null ? previous.#edits.peek() : {};
    this.#edits = signal({ ...carried, ...edits });
    this.#isEdited = Object.keys(encodeDraft({ ...initial, ...edits }, initial)).length > 0;
    this.#isUnsaved = this.#isEdited;
    this.name = name;
    this.initial = initial;
    this.#owner = signedInId();
  }

  get values(): V {
    return { ...this.initial, ...this.#edits.value };
  }

  readonly set = (part: Partial<V>): void => {
    const before = { ...this.initial, ...this.#edits.peek() };
    const changed = Object.keys(encodeDraft({ ...before, ...part }, before));
    if (changed.some((name) => name !== CONFIRMATION)) this.#submission = undefined;
    this.#edits.value = { ...this.#edits.peek(), ...part };
    this.#isEdited = true;
    this.#isUnsaved = true;
    window.clearTimeout(this.#timer);
    this.#timer = window.setTimeout(this.flush, SAVE_DELAY_MS);
  };

  /** Saves pending edits. While the page is locked they wait for `resume`. */
  readonly flush = (): void => {
    if (!this.#isUnsaved || this.#owner === undefined || signedInId() !== this.#owner) return;
    void this.#store(this.#encode());
  };

  readonly sending = async (): Promise<Submission> => {
    const submission = (this.#submission ??= { id: crypto.randomUUID(), nowMs: Date.now() });
    await this.#store(this.#encode());
    return submission;
  };

  /** A submitted draft has the defaults too, because those of a later day would make it another act. */
  #encode(): DraftValues {
    const edits = encodeDraft(this.values, this.initial);
    if (this.#submission === undefined) return edits;
    const { id, nowMs } = this.#submission;
    return { ...encodeDraft<object>(this.values, {}), ...edits, [SENT_ID]: id, [SENT_AT]: String(nowMs) };
  }

  readonly clear = (): void => {
    this.#edits.value = {};
    this.restored.value = undefined;
    this.#isEdited = true;
    this.#submission = undefined;
    void this.#store({});
    dismissWritesOf(this.name);
  };

  /**
   * Runs whenever the keys become available: loads the stored draft once, and saves any edits that were
   * deferred by a lock.
   */
  async resume(upgrade: (stored: DraftValues) => DraftValues): Promise<void> {
    this.#owner ??= signedInId();
    this.flush();
    if (this.#isLoaded || this.name === null) return;
    const draft = await call('draft.load', { form: this.name }).catch(() => undefined);
    if (draft === undefined) return;
    this.#isLoaded = true;
    // Do not overwrite input that the user has already typed.
    if (draft === null || this.#isEdited) return;
    const { [SENT_ID]: id, [SENT_AT]: sentAt } = draft.values;
    if (id !== undefined && id !== SENT_ID) this.#submission = { id, nowMs: Number(sentAt ?? Date.now()) };
    this.#edits.value = decodeDraft(upgrade(draft.values), this.initial);
    this.restored.value = { atMs: draft.savedAtMs, mayBeSent: id !== undefined };
  }

  async #store(values: DraftValues): Promise<void> {
    this.#isUnsaved = false;
    const form = this.name;
    if (form === null) return;
    try {
      if (Object.keys(values).length === 0) return await call('draft.drop', { form });
      await call('draft.save', { form, values });
      requestPersistentStorage();
    } catch {
      // The page was locked meanwhile; `resume` tries again.
      this.#isUnsaved = true;
    }
  }
}
