import { effect, signal } from '@preact/signals';
import { t } from '../i18n/translate.ts';
import { currentPath, currentQuery } from '../router/location.ts';
import { call } from '../worker/rpc/call.ts';
import { CallError } from '../worker/rpc/call-error.ts';
import type { ProgressStep } from '../worker/rpc/protocol.ts';
import type { UploadResult } from '../worker/patient/uploads.ts';
import { isPageCleared, session } from './session.ts';
import { rememberedUploads, rememberUpload } from './unfinished-uploads.ts';
import { dismissWritesOf, trackWrite } from './unsaved-writes.ts';

/**
 * The state of an upload.
 * - `stopped`: it failed or the page was locked, and it can be resumed.
 * - `left`: it was started in an earlier visit, and resumes when the file is chosen again.
 * - `discarded`: its stored parts were erased.
 */
export type UploadState = 'running' | 'paused' | 'stopped' | 'left' | 'discarding' | 'discarded' | 'done';

/** A document upload. The file is read from where the user chose it, and is not copied. */
export interface DocumentUpload {
  readonly id: string;
  /** The patient's hex id; empty for the user's own record. */
  readonly patient: string;
  /** Undefined for an upload from an earlier visit. */
  readonly file?: File | undefined;
  readonly title: string;
  readonly date: string;
  /** The file's name on the device. */
  readonly name: string;
  readonly size: number;
  readonly state: UploadState;
  readonly step?: ProgressStep | undefined;
  readonly error?: CallError | undefined;
  readonly written?: UploadResult | undefined;
}

/** The number of bytes uploaded between progress saves. */
const REMEMBERED_STEP_BYTES = 4 * 1024 * 1024;

/**
 * The uploads of this sign-in and the unfinished ones of earlier visits, oldest first. They continue while
 * the user navigates.
 */
export const uploads = signal<readonly DocumentUpload[]>([]);

const running = new Map<string, { controller: AbortController; ended: Promise<void> }>();
/** The last saved progress of each upload, in bytes. */
const noted = new Map<string, number>();

function change(id: string, part: Partial<DocumentUpload>): void {
  uploads.value = uploads.value.map((each) => (each.id === id ? { ...each, ...part } : each));
}

const find = (id: string): DocumentUpload | undefined => uploads.peek().find((each) => each.id === id);

export function startUpload(init: { patient: string; file: File; title: string; date: string }): void {
  const id = crypto.randomUUID();
  const { name, size } = init.file;
  uploads.value = [...uploads.value, { id, ...init, name, size, state: 'running' }];
  run(id);
}

/** Resumes an upload from an earlier visit. Returns false if the file has a different size. */
export function resumeUploadWithFile(id: string, file: File): boolean {
  const upload = find(id);
  if (upload === undefined || file.size !== upload.size) return false;
  change(id, { file });
  run(id);
  return true;
}

/** Loads the unfinished uploads of earlier visits. */
export async function restoreUploads(): Promise<void> {
  const left = await rememberedUploads().catch(() => []);
  const known = new Set(uploads.peek().map(({ id }) => id));
  const more = [...left]
    .filter(([id]) => !known.has(id))
    .map(([id, { patient = '', title, date, name, size, file, stored }]): DocumentUpload => {
      const step = { what: 'file-left', done: stored, total: size, ...(file === '' ? {} : { file }) };
      return { id, patient, title, date, name, size, state: 'left', step };
    });
  if (more.length > 0) uploads.value = [...more, ...uploads.peek()];
}

function run(id: string): void {
  const upload = find(id);
  const { patient = '', file, title, date, step } = upload ?? {};
  if (file === undefined || title === undefined || date === undefined || running.has(id)) return;
  const controller = new AbortController();
  change(id, { state: 'running', error: undefined });
  const resumes = step?.file === undefined ? {} : { resumes: step.file };
  const ended = send(id, { patient, file, title, date, ...resumes }, controller.signal).finally(() =>
    running.delete(id),
  );
  running.set(id, { controller, ended });
}

async function send(
  id: string,
  input: { patient: string; file: File; title: string; date: string; resumes?: string },
  stop: AbortSignal,
): Promise<void> {
  const address = (): string => currentPath.value + currentQuery.value;
  const formAddress = address();
  const write = {
    title: `${t('entry.document.title')}: ${input.title}`,
    draft: id,
    patient: input.patient,
    isFormOpen: () => address() === formAddress,
    signal: stop,
  };
  const upload = async (): Promise<UploadResult> => {
    // The id is the submission key, so it must survive a reload before anything is stored.
    if (input.resumes === undefined) await remember(id, '', 0);
    const onProgress = (step: ProgressStep): void => advance(id, step);
    return await call('patient.uploadDocument', { upload: id, ...input }, { signal: stop, onProgress });
  };
  try {
    const written = await trackWrite(write, upload);
    noted.delete(id);
    void rememberUpload(id, undefined);
    change(id, { state: 'done', written });
  } catch (error) {
    // A lock is not a failure: the upload resumes when the user returns.
    const isFault = error instanceof CallError && error.code !== 'aborted';
    if (find(id)?.state !== 'discarding') change(id, { state: 'stopped', ...(isFault ? { error } : {}) });
  }
}

/** Saves progress once the file is identified, and then every few megabytes. */
function advance(id: string, step: ProgressStep): void {
  // Other steps do not count bytes.
  if (!step.what.startsWith('file-')) return;
  change(id, { step });
  if (find(id) === undefined || step.file === undefined) return;
  const before = noted.get(id);
  if (before !== undefined && step.done - before < REMEMBERED_STEP_BYTES) return;
  noted.set(id, step.done);
  void remember(id, step.file, step.done);
}

async function remember(id: string, file: string, stored: number): Promise<void> {
  const upload = find(id);
  if (upload === undefined) return;
  const { patient, title, date, name, size } = upload;
  await rememberUpload(id, { patient, title, date, name, size, file, stored, atMs: Date.now() });
}

/** Parts already in transit still arrive, but no more are sent. */
export function pauseUpload(id: string): void {
  change(id, { state: 'paused' });
  void call('patient.setUploadPaused', { upload: id, isPaused: true });
}

/** Resumes a paused upload, or restarts a stopped one, skipping the parts that are already stored. */
export function resumeUpload(id: string): void {
  if (!running.has(id)) {
    run(id);
    return;
  }
  change(id, { state: 'running' });
  void call('patient.setUploadPaused', { upload: id, isPaused: false });
}

/**
 * Stops an upload and removes it from the list. In the user's own record, it also erases the stored parts.
 */
export async function discardUpload(id: string): Promise<void> {
  const upload = find(id);
  if (upload === undefined) return;
  const { date, step } = upload;
  change(id, { state: 'discarding', error: undefined });
  running.get(id)?.controller.abort();
  await running.get(id)?.ended;
  let height: number | null = null;
  try {
    // Without a file id there are no parts to erase: the upload is a single record or has not started.
    if (step?.file !== undefined && upload.patient === '')
      ({ height } = await call('patient.eraseUnfinishedUpload', { file: step.file, date }));
  } catch (error) {
    change(id, { state: upload.file === undefined ? 'left' : 'stopped', error: error as CallError });
    return;
  }
  noted.delete(id);
  dismissWritesOf(id);
  await rememberUpload(id, undefined);
  // If nothing was stored, just remove it from the list.
  if (height === null) uploads.value = uploads.value.filter((each) => each.id !== id);
  else change(id, { state: 'discarded' });
}

let person: string | undefined;
effect(() => {
  const now = session.value;
  if (now.kind === 'locked' && !isPageCleared(now)) return;
  const next = now.kind === 'signed-in' ? now.person.id : undefined;
  // After a sign-out or a change of user, drop the previous user's uploads.
  if (next !== person) {
    for (const { controller } of running.values()) controller.abort();
    uploads.value = [];
  }
  person = next;
});

/** Warn before the page closes, because it would lose access to the chosen files. */
globalThis.addEventListener('beforeunload', (event) => {
  const open = ['running', 'paused', 'stopped', 'discarding'];
  if (uploads.peek().some(({ state }) => open.includes(state))) event.preventDefault();
});
