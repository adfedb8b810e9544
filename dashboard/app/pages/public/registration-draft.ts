import { MINUTE_MS, SerialQueue } from '#base';
import { emptyRegistration, registrationSteps, type RegistrationValues } from './register-steps.tsx';
import type { RegistrationKind } from './register.tsx';

/** The storage key of this tab's encrypted answers. */
const BOX = 'phr-application';
/**
 * The decryption key is in a session cookie, which browsers keep in memory rather than on disk beside the
 * answers.
 */
const KEY = 'phr-application-key';
/**
 * Maximum age of a draft. It equals the session idle timeout, so that the next user does not see the previous
 * user's answers.
 */
const AGE_MAX_MS = 15 * MINUTE_MS;
const IV_BYTES = 12;

/** The form's initial values and step. */
export interface RegistrationStart {
  initial: RegistrationValues;
  startAt: number;
}

interface StoredDraft {
  kind: RegistrationKind;
  answers: Partial<RegistrationValues>;
  savedAtMs: number;
}

const queue = new SerialQueue();
/** Runs writes in order, so that an older answer cannot overwrite a newer one or reappear after clearing. */
function serialized(work: () => unknown): void {
  queue.run(work).catch(() => undefined);
}

/**
 * Saves the answers so that they survive a reload of this tab. The account name and the passphrase are never
 * saved.
 */
export function saveRegistrationDraft(kind: RegistrationKind, application: RegistrationValues): void {
  const { name: _, passphrase: __, again: ___, ...answers } = application;
  // After a reload, the step in the history state shows that the form is in progress.
  if (history.state === null) history.replaceState({ step: 0 }, '');
  const stored: StoredDraft = { kind, answers, savedAtMs: Date.now() };
  serialized(async () => {
    const iv = crypto.getRandomValues(new Uint8Array(IV_BYTES));
    const text = new TextEncoder().encode(JSON.stringify(stored));
    const key = await keyFrom(keyText() ?? newKeyText());
    const box = new Uint8Array(await crypto.subtle.encrypt({ name: 'AES-GCM', iv }, key, text));
    sessionStorage.setItem(BOX, textOf(new Uint8Array([...iv, ...box])));
  });
}

/** Call when the application was sent or abandoned. */
export function clearRegistrationDraft(): void {
  serialized(() => {
    sessionStorage.removeItem(BOX);
    setKeyText('', ' Max-Age=0;');
  });
}

/** Restores the answers after a reload or a return to the form, starting at the first unanswered question. */
export async function loadRegistrationDraft(kind: RegistrationKind): Promise<RegistrationStart> {
  const { step } = (history.state as { step?: number } | null) ?? {};
  const stored = step === undefined ? undefined : await openBox().catch(() => undefined);
  if (step === undefined || stored?.kind !== kind || Date.now() - stored.savedAtMs >= AGE_MAX_MS) {
    sessionStorage.removeItem(BOX);
    return { initial: emptyRegistration, startAt: 0 };
  }
  const initial = { ...emptyRegistration, ...stored.answers };
  const steps = registrationSteps(kind);
  let startAt = 0;
  // The passphrase is not saved, so stop at its step at the latest.
  while (startAt < step && (await steps[startAt]?.check(initial))?.length === 0) startAt += 1;
  return { initial, startAt };
}

async function openBox(): Promise<StoredDraft | undefined> {
  const [box, secret] = [sessionStorage.getItem(BOX), keyText()];
  if (box === null || secret === undefined) return undefined;
  const [bytes, key] = [bytesOf(box), await keyFrom(secret)];
  const iv = bytes.subarray(0, IV_BYTES);
  const text = await crypto.subtle.decrypt({ name: 'AES-GCM', iv }, key, bytes.subarray(IV_BYTES));
  return JSON.parse(new TextDecoder().decode(text)) as StoredDraft;
}

const textOf = (bytes: Uint8Array): string => btoa(String.fromCharCode(...bytes));
const bytesOf = (text: string) => Uint8Array.from(atob(text), (char) => char.charCodeAt(0));

const keyFrom = (text: string): Promise<CryptoKey> =>
  crypto.subtle.importKey('raw', bytesOf(text), 'AES-GCM', false, ['encrypt', 'decrypt']);

function keyText(): string | undefined {
  const own = document.cookie.split('; ').find((part) => part.startsWith(`${KEY}=`));
  return own?.slice(KEY.length + 1);
}

function newKeyText(): string {
  const text = textOf(crypto.getRandomValues(new Uint8Array(32)));
  setKeyText(text, '');
  return text;
}

function setKeyText(text: string, age: string): void {
  const secure = location.protocol === 'https:' ? ' Secure;' : '';
  document.cookie = `${KEY}=${text}; Path=/register;${age}${secure} SameSite=Strict`;
}
