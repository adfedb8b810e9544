/**
 * Clinicians who are interrupted at a shared computer. Every keystroke is a word of its own, and the model knows only
 * who typed it, for whom and when, and whether it has been saved or discarded since.
 */
import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { vi } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { draftKeys, sha256, toHex, utf8 } from '#crypto';
import {
  packWork,
  rememberGuest,
  unpackWork,
} from '../../../dashboard/app/pages/stand-in/unfinished-work.ts';
import { Draft } from '../../../dashboard/app/state/draft.ts';
import { SENT_ID } from '../../../dashboard/app/state/draft-encoding.ts';
import { describeGuest } from '../../../dashboard/app/worker/account/guest.ts';
import { deleteExpiredDrafts } from '../../../dashboard/app/worker/browser-store/drafts.ts';
import { putRow, sealRow } from '../../../dashboard/app/worker/browser-store/sealed-rows.ts';
import { Origin, Tab, USERS, type User } from './browser.ts';

const HOME = sha256(utf8('north'));
const PATIENTS = ['maria', 'ove'];
const INITIAL = { text: '', pulse: '', oxygen: '', weight: '', when: null };
const WAITS_MS = [100, 2 * MINUTE_MS, 4 * MINUTE_MS, 20 * HOUR_MS, 15 * DAY_MS];
/** The longest that "now" may stand for the time of a value. */
const FEW_MINUTES_MS = 5 * MINUTE_MS;
/** A crash may cost the keystrokes of this long. */
const TYPING_MS = 300;

interface Word {
  user: User;
  patient: string;
  /** When it was typed, or when its author last said that it is of now. */
  atMs: number;
  /** Undefined while it is in a link that has not arrived. */
  origin: Origin | undefined;
  isDiscarded?: boolean;
  saves: { submission: string; content: string; isConfirmed: boolean }[];
}

const pick = <T>(items: readonly T[], choice: number): T => items[choice % items.length];
const wordsIn = (values: object): string[] => JSON.stringify(values).match(/\bw\d+\b/g) ?? [];

export class Ward {
  readonly #home = new Origin();
  readonly #standIn = new Origin();
  readonly #words = new Map<string, Word>();
  readonly #forms = new Map<Tab, Draft<typeof INITIAL>>();
  /** The saves that wait for the node. */
  #pending: { tab: Tab; draft: Draft<typeof INITIAL>; answer: (choice: number) => void }[] = [];
  #here = this.#home;
  #storage = this.#home.enter();
  #tab: Tab;
  #lagSeed: number;

  constructor(lagSeed: number) {
    this.#lagSeed = lagSeed;
    this.#home.user = USERS[0];
    this.#tab = this.#newTab();
  }

  [Symbol.dispose](): void {
    this.#storage[Symbol.dispose]();
  }

  /** What a user or the world can do. `choice` is a small random number. An act that is impossible does nothing. */
  readonly acts = {
    open: (choice) =>
      this.#open(`${pick(['note', 'note', 'reading'], choice >> 1)}:${pick(PATIENTS, choice)}`),
    type: (choice) => this.#type(choice),
    leave: () => this.#leave(this.#tab),
    save: () => this.#save(),
    answer: (choice) => (this.#pending.shift()?.answer(choice), this.#settle()),
    discard: () => this.#discardInForm(),
    resume: async (choice) => this.#follow(pick(await this.#offered(), choice)),
    discardInNotice: async (choice) => await this.#discardInNotice(pick(await this.#offered(), choice)),
    otherTab: (choice) => void (this.#tab = this.#here.tabs[choice % 3] ?? this.#newTab()),
    reload: (choice) => this.#reload(choice),
    lock: () => this.#setUser(undefined),
    signIn: (choice) => this.#setUser(pick([USERS[0], ...USERS], choice)),
    wait: (choice) => this.#wait(pick(WAITS_MS, choice)),
    changeSite: () => this.#goTo(this.#here === this.#home ? this.#standIn : this.#home),
    returnHome: (choice) => this.#returnHome(choice % 3 > 0),
  } satisfies Record<string, (choice: number) => unknown>;

  /** Stores a note as 0.9.0 did. */
  async leaveEarlierDraft(): Promise<void> {
    const [user] = USERS;
    const text = this.#newWord(user, '');
    const { root, id } = user.client.keys;
    await putRow('drafts', sealRow(draftKeys(root, id), 'note:', utf8(JSON.stringify({ text }))));
  }

  /** Every unsaved word of this user is in this tab's form or notice, and those hold no other word. */
  async check(): Promise<void> {
    await this.#wait(TYPING_MS);
    const { user } = this.#here;
    if (user === undefined) return;
    await this.#tab.drafts.refresh();
    const form = this.#forms.get(this.#tab);
    const places = [
      ...this.#tab.drafts.unsaved.value,
      ...(form ? [{ ...form.label(), values: form.values }] : []),
    ];
    const shown = places.flatMap(({ values, patient, path }) => {
      assert.notEqual(path, '', 'a draft has no link');
      for (const text of wordsIn(values)) this.#checkShown(text, user, patient);
      return wordsIn(values);
    });
    assert.equal(new Set(shown).size, shown.length, 'a word is offered twice');
    for (const { values } of this.#tab.drafts.unsaved.value) {
      assert.ok(wordsIn(values).length > 0, 'the notice names an empty draft');
      const isStored = wordsIn(values).some((text) => this.#words.get(text).saves.length > 0);
      assert.ok(!isStored || SENT_ID in values, 'a stored word is offered without a warning');
    }
    const saving = this.#pending.filter(({ tab }) => tab === this.#tab).map(({ draft }) => draft.values);
    for (const [text, word] of this.#words)
      if (word.user === user && word.origin === this.#here && !word.isDiscarded && word.saves.length === 0)
        assert.ok([...shown, ...wordsIn(saving)].includes(text), `${text} is unsaved, and nothing names it`);
  }

  /** Everybody comes home, and saves all that the notice offers. */
  async finish(): Promise<void> {
    await this.#goTo(this.#standIn);
    await this.#returnHome(true);
    for (const user of USERS) {
      await this.#setUser(user);
      for (const tab of this.#home.tabs) this.#leave(tab);
      for (let rounds = this.#words.size; rounds > 0; rounds -= 1) {
        const [draft] = await this.#offered();
        if (draft === undefined) break;
        this.#follow(draft);
        await this.#settle();

        this.#save();
        await this.#answerAll();
        this.#leave(this.#tab);
      }
      assert.deepEqual(await this.#offered(), [], 'the notice outlives its drafts');
    }
    for (const [text, { saves, isDiscarded }] of this.#words)
      assert.ok(saves.length > 0 || isDiscarded, `${text} was lost`);
  }

  #checkShown(text: string, user: User, patient: string): void {
    const word = this.#words.get(text);
    assert.equal(word.user.name, user.name, `${text} is shown to another user`);
    assert.equal(word.patient, patient, `${text} is shown for another patient`);
    assert.ok(!word.isDiscarded, `${text} is back after it was discarded`);
    assert.ok(!word.saves.some(({ isConfirmed }) => isConfirmed), `${text} is back after it was saved`);
  }

  #newTab(): Tab {
    return new Tab(this.#here, async () => {
      this.#lagSeed = (this.#lagSeed * 48_271 + 1) % 2_147_483_647;
      for (let turns = this.#lagSeed % 40; turns > 0; turns -= 1) await Promise.resolve();
    });
  }

  #newWord(user: User, patient: string): string {
    const text = `w${this.#words.size}`;
    this.#words.set(text, { user, patient, atMs: Date.now(), origin: this.#here, saves: [] });
    return text;
  }

  /** The form that the user can touch. */
  #form(): Draft<typeof INITIAL> | undefined {
    return this.#here.user && this.#forms.get(this.#tab);
  }

  async #settle(): Promise<void> {
    await setImmediate();
    await setImmediate();
  }

  async #wait(ms: number): Promise<void> {
    await this.#settle();
    vi.advanceTimersByTime(ms);
    await this.#settle();
    if (ms > HOUR_MS) await deleteExpiredDrafts();
  }

  #open(form: string): void {
    if (this.#here.user === undefined) return;
    this.#leave(this.#tab);
    const label = () => ({ title: form, path: `/${form}`, patient: form.split(':')[1], name: '' });
    const draft = new Draft(this.#tab.drafts, { form, initial: INITIAL, label, prose: 'text' });
    this.#forms.set(this.#tab, Object.assign(draft, { user: this.#here.user }));
    void draft.resume();
  }

  #leave(tab: Tab): void {
    this.#forms.get(tab)?.close();
    this.#forms.delete(tab);
  }

  #type(choice: number): void {
    if (this.#form() === undefined) this.acts.open(choice);
    const draft = this.#form();
    if (draft === undefined) return;
    const { values } = draft;
    const isNote = draft.form.startsWith('note');
    const field = isNote ? 'text' : ['pulse', 'oxygen', 'weight'].find((name) => values[name] === '');
    if (field)
      draft.set({ [field]: `${values[field]} ${this.#newWord(this.#here.user, draft.label().patient)}` });
  }

  #save(): void {
    const [draft, tab, { user }] = [this.#form(), this.#tab, this.#here];
    if (draft === undefined || this.#pending.some((save) => save.draft === draft)) return;
    const words = wordsIn(draft.values).map((text) => ({ text, word: this.#words.get(text) }));
    if (words.length === 0) return;
    const isReading = draft.form.startsWith('reading');
    if (isReading && draft.staleSince() !== undefined) {
      // The form asks for a time, and she selects "Use the current time".
      draft.renew();
      for (const { word } of words) word.atMs = Date.now();
    }
    const content = JSON.stringify(draft.values);
    const answered = Promise.withResolvers<number>();
    this.#pending.push({ tab, draft, answer: answered.resolve });
    const sending = draft.send(async ({ id, nowMs }) => {
      const outcome = pick(['stored', 'stored', 'node down', 'answer lost'], await answered.promise);
      if (outcome === 'node down') return undefined;
      const isAnswered = outcome === 'stored' && !tab.isDead;
      // Without her keys, a draft that has newer words cannot be rid of the saved ones.
      const isConfirmed =
        isAnswered && (tab.origin.user === user || content === JSON.stringify(draft.values));
      for (const { text, word } of words) {
        this.#checkShown(text, user, draft.label().patient);
        assert.ok(
          !isReading || nowMs - word.atMs <= FEW_MINUTES_MS,
          `${text} is saved as of now, but is old`,
        );
        // The form warns that it may have been sent. Only an edit after that warning makes another entry.
        const isRepeated = word.saves.some((save) => save.content === content && save.submission !== id);
        assert.ok(!isRepeated, `${text} is stored twice`);
        word.saves.push({ submission: id, content, isConfirmed });
      }
      return isAnswered || undefined;
    });
    sending.catch((error) => (this.failure ??= error));
  }

  /** An assertion that failed while a save was answered. */
  failure: Error | undefined;

  async #answerAll(): Promise<void> {
    await this.#settle();
    for (const { answer } of this.#pending.splice(0)) answer(0);
    await this.#settle();
  }

  #markDiscarded(values: object): void {
    for (const text of wordsIn(values)) this.#words.get(text).isDiscarded = true;
  }

  #discardInForm(): void {
    const draft = this.#form();
    if (draft === undefined || this.#pending.some((save) => save.draft === draft)) return;
    this.#markDiscarded(draft.values);
    draft.clear();
  }

  /** The drafts to which the notice links. */
  async #offered() {
    await this.#settle();
    await this.#tab.drafts.refresh();
    return this.#tab.drafts.unsaved.value.filter(({ isInOtherTab }) => !isInOtherTab);
  }

  #follow(draft): void {
    if (draft === undefined) return;
    this.#tab.drafts.wanted.value = draft;
    this.#open(draft.form);
  }

  async #discardInNotice(draft): Promise<void> {
    if (draft === undefined) return;
    this.#markDiscarded(draft.values);
    await this.#tab.drafts.discard(draft.id);
  }

  /** A reload hides the page first, and a crash does not. */
  async #reload(choice: number): Promise<void> {
    const form = this.#forms.get(this.#tab);
    if (choice % 2 === 0) form?.flush();
    await this.#wait(choice % 2 === 0 ? 0 : TYPING_MS);
    this.#tab.kill();
    this.#forms.delete(this.#tab);
    for (const save of this.#pending) if (save.tab === this.#tab) save.answer(choice >> 1);
    this.#pending = this.#pending.filter(({ tab }) => !tab.isDead);
    await this.#settle();
    this.#tab = this.#newTab();
    if (form?.user === this.#here.user && form) this.#open(form.form);
  }

  /** A lock keeps the forms, until somebody else signs in. */
  async #setUser(user: User | undefined): Promise<void> {
    const here = this.#here;
    await this.#settle();
    for (const tab of here.tabs) this.#forms.get(tab)?.flush();
    here.user = undefined;
    for (const tab of here.tabs) tab.drafts.forget();
    if (user === undefined) return;
    await this.#settle();
    here.user = user;
    if (here === this.#standIn) rememberGuest(describeGuest(user.client, HOME));
    for (const tab of here.tabs)
      if (this.#forms.get(tab)?.user === user) void this.#forms.get(tab).resume();
      else this.#leave(tab);
  }

  /** Goes to a tab of the other site. Those of this one stay open. */
  async #goTo(origin: Origin): Promise<void> {
    await this.#answerAll();
    await this.#wait(TYPING_MS);
    const user = origin.user ?? this.#here.user ?? USERS[0];
    this.#storage[Symbol.dispose]();
    this.#storage = origin.enter();
    this.#here = origin;
    this.#tab = origin.tabs[0] ?? this.#newTab();
    await this.#setUser(user);
  }

  /** Selects the stand-in's button, whose link opens a further tab at home, or never arrives. */
  async #returnHome(doesArrive: boolean): Promise<void> {
    if (this.#here !== this.#standIn) return;
    await this.#answerAll();
    await this.#wait(TYPING_MS);
    const fragment = await packWork(toHex(HOME));
    await this.#setUser(undefined);
    for (const tab of this.#standIn.tabs) this.#leave(tab);
    for (const word of this.#words.values()) if (word.origin === this.#standIn) word.origin = undefined;
    await this.#goTo(this.#home);
    if (!doesArrive || fragment === '') return;
    await unpackWork(fragment);
    for (const word of this.#words.values()) word.origin ??= this.#home;
    this.#tab = this.#newTab();
  }
}
