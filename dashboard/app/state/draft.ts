/** The values of one open form, which are kept in a row of its own until the form is sent or discarded. */
import { signal, type Signal } from '@preact/signals';
import { MINUTE_MS } from '#base';
import type { DraftLabel, DraftValues, FormDraft } from '../worker/browser-store/drafts.ts';
import {
  CONFIRMATION,
  decodeDraft,
  encodeDraft,
  FIELD_LABELS,
  mayBeSent,
  REJECTED,
  SENT_AT,
  SENT_ID,
  textsIn,
  TYPED_AT,
} from './draft-encoding.ts';
import type { TabDrafts } from './tab-drafts.ts';

/** One attempt to send a form. It stays the same until the form is edited, so nothing is stored twice. */
export interface Submission {
  id: string;
  /** When these values were first sent. It is the default for a time field that was not edited. */
  nowMs: number;
}

export interface DraftInit<V> {
  /** Names the form. Nothing is stored while it is null. */
  form: string | null;
  initial: V;
  /** Null for values without clinical content. */
  label: (values: V) => DraftLabel | null;
  /** A field of prose. What is added to it while it is being sent stays as a draft, without the part that was sent. */
  prose?: keyof V & string;
  /** The field with the time of the values. It stays with whatever is typed while they are being sent. */
  time?: keyof V;
  /** Values kept from the entry before. They are stored with the first edit, and are no draft by themselves. */
  carried?: object | undefined;
  /** Converts a draft that an earlier release stored under other field names. */
  upgrade?: ((stored: DraftValues) => DraftValues) | undefined;
}

const SAVE_DELAY_MS = 300;
/** How long "now" is a fair default for the time of a typed value. It is shorter than the idle lock. */
const FRESH_MS = 5 * MINUTE_MS;

const ifOld = (atMs: number | undefined): number | undefined =>
  Date.now() - (atMs ?? Infinity) > FRESH_MS ? atMs : undefined;

export class Draft<V extends object> {
  readonly form: string | null;
  initial: V;
  label: DraftInit<V>['label'];
  readonly id = signal<string>(crypto.randomUUID());
  /** Set when the values came from the store. `mayBeSent` is true if they were submitted, but no response arrived. */
  readonly restored = signal<{ atMs: number; mayBeSent: boolean } | undefined>(undefined);
  /** True if the browser has refused to store the draft. */
  readonly isUnkept = signal(false);
  readonly #tab: TabDrafts;
  readonly #init: DraftInit<V>;
  readonly #edits: Signal<Partial<V>>;
  /** The user who opened the form. Somebody else may sign in at the lock screen, and must not inherit the draft. */
  #author: string | undefined;
  /** When the oldest of the values was typed. */
  #typedAtMs: number | undefined;
  #submission: Submission | undefined;
  /** The label of each edited field, by its path, for showing the draft without its form. */
  #fieldLabels: Record<string, string> = {};
  /** The values before the last edit, until that edit has its label. */
  #beforeEdit: V | undefined;
  /** Whether these values, or earlier ones of this draft, were submitted without a confirmation. */
  #mayBeSent = false;
  #isLoaded = false;
  #isEdited = false;
  #isUnsaved = false;
  #hasRow = false;
  #isClosed = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #storing: Promise<unknown> = Promise.resolve();
  #sends = 0;

  /** @param unnamed the same form before it had a name, whose values move into this draft */
  constructor(tab: TabDrafts, init: DraftInit<V>, unnamed?: Draft<V>) {
    this.#tab = tab;
    this.#init = init;
    this.form = init.form;
    this.initial = init.initial;
    this.label = init.label;
    this.#author = tab.host.user();
    this.#edits = signal({ ...init.carried, ...(unnamed && unnamed.#edits.peek()) });
    this.#typedAtMs = unnamed && unnamed.#typedAtMs;
    if (unnamed) this.#fieldLabels = unnamed.#fieldLabels;
    this.#isEdited = this.#isUnsaved = !this.#isEmpty();
  }

  get values(): V {
    return { ...this.initial, ...this.#edits.value };
  }

  readonly set = (part: Partial<V>): void => {
    const before = (this.#beforeEdit = this.#peek());
    if (changedFields({ ...before, ...part }, before).length > 0) this.#submission = undefined;
    this.#edits.value = { ...this.#edits.peek(), ...part };
    this.#typedAtMs = this.#isEmpty() ? undefined : (this.#typedAtMs ?? Date.now());
    this.#isEdited = this.#isUnsaved = true;
    this.#timer ??= setTimeout(this.flush, SAVE_DELAY_MS);
  };

  /** Notes the label of the control that has just caused an edit. Other forms' controls are ignored. */
  labelEdit(label: string, text: string): void {
    const before = new Map(textsIn(this.#beforeEdit ?? this.#peek()));
    this.#beforeEdit = undefined;
    for (const [path, now] of textsIn(this.#peek()))
      if (now === text && now !== before.get(path)) this.#fieldLabels[path] = label;
  }

  /** When the values were typed, if that is too long ago for "now" to be their time. A submission has its own time. */
  readonly staleSince = (): number | undefined =>
    this.#submission === undefined ? ifOld(this.#typedAtMs) : undefined;

  /** The time of an unconfirmed submission, once it is too old to pass for "now". Another attempt sends it again. */
  readonly firstSentAt = (): number | undefined => ifOld(this.#submission?.nowMs);

  /** Records that the user has chosen "now" as the time of the values. */
  readonly renew = (): void => {
    this.#typedAtMs = this.#submission = undefined;
    this.set({});
  };

  /** Saves pending edits. If the keys are gone, they wait for `resume`. */
  readonly flush = (): void => {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#isUnsaved && !this.#isReleased()) this.#storing = Promise.all([this.#storing, this.#store()]);
  };

  /**
   * Sends the values, and keeps their draft unless `deliver` has a result. Fields that were edited meanwhile stay as a
   * new draft. The form holds its draft until then, even if it closes.
   */
  readonly send = async <Output>(
    deliver: (submission: Submission) => Promise<Output | undefined>,
  ): Promise<Output | undefined> => {
    const sent = this.#peek();
    const submission = (this.#submission ??= { id: crypto.randomUUID(), nowMs: Date.now() });
    const mayBeSentBefore = this.#mayBeSent;
    this.#sends += 1;
    try {
      this.#mayBeSent = this.#isEdited = this.#isUnsaved = true;
      this.flush();
      await this.#storing;
      const output = await deliver(submission);
      const isRejected = this.#tab.host.takeRejection(this.id.peek());
      if (output !== undefined) this.#restart(this.#editsSince(sent));
      else if (isRejected && !mayBeSentBefore && this.#sends === 1) {
        this.#mayBeSent = false;
        this.#isUnsaved = true;
        this.flush();
      }
      return output;
    } finally {
      this.#sends -= 1;
      if (this.#isClosed) this.close();
    }
  };

  /** Deletes the draft and returns to the initial values. */
  readonly clear = (): void => {
    if (this.#isReleased()) void this.#tab.discard(this.id.peek());
    else this.#restart({});
  };

  /** Runs whenever the keys become available: loads a stored draft once, and saves any edits that a lock deferred. */
  async resume(): Promise<void> {
    this.#author ??= this.#tab.host.user();
    this.flush();
    if (this.#isLoaded || this.form === null) return;
    this.#isLoaded = true;
    const { form } = this;
    const wanted = this.#tab.takeWanted(form);
    await this.#tab.turns.run(() => this.#restore(form, wanted)).catch(() => (this.#isLoaded = false));
  }

  /** Saves pending edits, and leaves the draft to the notice and to other forms. */
  close(): void {
    this.flush();
    this.#isClosed = true;
    if (this.#sends > 0) return;
    const tab = this.#tab;
    const id = this.id.peek();
    const released = tab.turns.run(() => this.#storing.then(() => tab.release(id)));
    if (this.#hasRow) void released.then(() => tab.refresh());
  }

  /** Whether another form may have restored the row by now. */
  #isReleased(): boolean {
    return this.#isClosed && this.#sends === 0;
  }

  #peek(): V {
    return { ...this.initial, ...this.#edits.peek() };
  }

  #isEmpty(): boolean {
    const values = this.#peek();
    const blanks = [this.initial, { ...this.initial, ...this.#init.carried }];
    return blanks.some((blank) => changedFields(values, blank).length === 0);
  }

  #editsSince(sent: V): Partial<V> {
    const values = this.#peek();
    const changed = changedFields(values, sent);
    const { time } = this.#init;
    if (changed.length > 0 && time !== undefined) changed.push(time);
    return Object.fromEntries(
      changed.map((field) => {
        const [now, before] = [String(values[field]), String(sent[field])];
        const isContinued = field === this.#init.prose && now.startsWith(before);
        return [field, isContinued ? now.slice(before.length).trimStart() : values[field]];
      }),
    ) as Partial<V>;
  }

  #restart(edits: Partial<V>): void {
    this.#submission = undefined;
    this.#mayBeSent = false;
    this.restored.value = undefined;
    this.isUnkept.value = false;
    this.#edits.value = {};
    this.set(edits);
    this.flush();
  }

  async #restore(form: string, wanted: string | undefined): Promise<void> {
    const tab = this.#tab;
    const load = (): Promise<FormDraft[]> => tab.host.call('draft.load', { form });
    const ids = (await load()).map(({ id }) => id);
    for (const id of ids.toSorted((a, b) => Number(b === wanted) - Number(a === wanted))) {
      if (!(await tab.hold(id))) continue;
      // The form that held the draft until now may have changed or sent it.
      const draft = (await load().catch(() => [])).find((one) => one.id === id);
      // Do not overwrite input that the user has already typed.
      const isWelcome = !this.#isEdited && !this.#isClosed && tab.host.user() === this.#author;
      if (draft !== undefined && isWelcome) return this.#adopt(draft);
      await tab.release(id);
      if (!isWelcome) return;
    }
  }

  #adopt({ id, values, savedAtMs, isUnkept }: FormDraft): void {
    const { [SENT_ID]: sentId, [SENT_AT]: sentAt, [TYPED_AT]: typedAt } = values;
    if (sentId !== undefined && sentId !== SENT_ID)
      this.#submission = { id: sentId, nowMs: Number(sentAt ?? savedAtMs) };
    this.#typedAtMs = Number(typedAt ?? savedAtMs);
    this.#mayBeSent = mayBeSent(values);
    this.#fieldLabels = JSON.parse(values[FIELD_LABELS] ?? '{}') as Record<string, string>;
    this.#hasRow = true;
    this.isUnkept.value = this.#isUnsaved = isUnkept === true;
    this.id.value = id;
    this.#edits.value = decodeDraft(this.#init.upgrade?.(values) ?? values, this.initial);
    this.restored.value = { atMs: savedAtMs, mayBeSent: this.#mayBeSent };
  }

  /** A submitted draft has the defaults too, because those of a later day would make it another act. */
  #encode(): DraftValues {
    const values = this.#peek();
    const edits = {
      ...encodeDraft(values, this.initial),
      [TYPED_AT]: String(this.#typedAtMs ?? Date.now()),
      ...(Object.keys(this.#fieldLabels).length > 0 && { [FIELD_LABELS]: JSON.stringify(this.#fieldLabels) }),
    };
    if (this.#submission === undefined) return this.#mayBeSent ? { ...edits, [SENT_ID]: SENT_ID } : edits;
    const { id, nowMs } = this.#submission;
    const sent = { [SENT_ID]: id, [SENT_AT]: String(nowMs), ...(!this.#mayBeSent && { [REJECTED]: '' }) };
    return { ...encodeDraft<object>(values, {}), ...edits, ...sent };
  }

  /** It calls the worker before its first `await`, so the keys may be wiped straight afterwards. */
  async #store(): Promise<void> {
    const { form } = this;
    const label = this.label(this.#peek());
    const author = this.#author;
    if (form === null || author === undefined) return;
    const tab = this.#tab;
    const id = this.id.peek();
    this.#isUnsaved = false;
    if (this.#submission === undefined && this.#isEmpty()) {
      if (!this.#hasRow) return;
      // The deletion must not overtake whatever is typed next.
      this.id.value = crypto.randomUUID();
      this.#hasRow = this.#mayBeSent = false;
      // The reminders of 0.9.0 name the form.
      tab.host.onDropped(form);
      return await tab.drop(id);
    }
    if (!this.#hasRow) void tab.hold(id);
    this.#hasRow = true;
    try {
      const isKept = await tab.host.call('draft.save', { form, id, values: this.#encode(), label, author });
      this.isUnkept.value = !isKept;
      this.#isUnsaved ||= !isKept;
      tab.host.onStored();
    } catch {
      // The page was locked meanwhile; `resume` tries again.
      this.#isUnsaved = true;
    }
  }
}

/** The fields that differ. The first attempt may have caused a warning, so confirming it is not an edit. */
const changedFields = <V extends object>(values: V, before: V): (keyof V)[] =>
  (Object.keys(values) as (keyof V)[]).filter(
    (field) =>
      field !== CONFIRMATION &&
      JSON.stringify(values[field] ?? null) !== JSON.stringify(before[field] ?? null),
  );
