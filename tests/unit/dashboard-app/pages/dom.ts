/**
 * Renders components in happy-dom, with a scripted stand-in for the worker. Everything else is real, so a test acts
 * and asserts as a user does. Begin the test file with `// @vitest-environment happy-dom`, and name it `*.vite.slow.test.ts`.
 */
import { fireEvent, screen, within } from '@testing-library/dom';
import { h, options, render } from 'preact';
import { afterEach, beforeAll, onTestFinished, vi } from 'vitest';
import { loadDeferredTexts, loadStaffTexts } from '../../../../dashboard/app/i18n/translate.ts';
import { navigate } from '../../../../dashboard/app/router/location.ts';
import { session } from '../../../../dashboard/app/state/session.ts';

export { screen, within };

/** Calls that every form makes to keep its draft and its reminder. */
const HOUSEKEEPING = {
  'draft.load': () => [],
  'draft.list': () => [],
  'draft.save': () => true,
  'draft.drop': () => undefined,
  'outbox.beginWrite': (write) => write,
  'outbox.keepWrite': () => true,
  'outbox.forgetWrite': () => undefined,
};
const handlers = new Map();
const calls = [];

/** The worker's side of each call. A call without an answer stays pending. */
export const worker = {
  /** Answers with a value, or with the result of a function of the input. */
  answer(name: string, output?: unknown): void {
    handlers.set(name, typeof output === 'function' ? output : () => output);
  },
  fail(name: string, code = 'unreachable', more: object = {}): void {
    handlers.set(name, () => Promise.reject({ code, ...more }));
  },
  /** Keeps the calls from now on pending, until the returned function answers them. */
  hold(name: string): (output?: unknown) => Promise<void> {
    const { promise, resolve } = Promise.withResolvers();
    handlers.set(name, () => promise);
    return (output) => settle(() => resolve(output));
  },
  /** The inputs that a call has received, oldest first. */
  inputs: (name: string) => calls.filter((call) => call.name === name).map(({ input }) => input),
};

class ScriptedWorker extends EventTarget {
  postMessage({ kind, id, name, input }): void {
    if (kind !== 'call') return;
    calls.push({ name, input });
    const handler = handlers.get(name) ?? HOUSEKEEPING[name];
    if (handler === undefined) return;
    const reply = (data) => this.dispatchEvent(new MessageEvent('message', { data: { id, ...data } }));
    new Promise((resolve) => resolve(handler(input))).then(
      (output) => reply({ kind: 'done', output }),
      (error) => reply({ kind: 'failed', error: { facts: {}, ...error } }),
    );
  }
}

Object.assign(globalThis, { Worker: ScriptedWorker });
// Effects run without waiting for a frame, so one turn of the event loop settles a page.
options.requestAnimationFrame = queueMicrotask;

beforeAll(() => Promise.all([loadDeferredTexts(), loadStaffTexts()]));
afterEach(() => {
  handlers.clear();
  calls.length = 0;
  session.value = { kind: 'signed-out' };
  navigate('/', 'replace');
});

/** Makes a change, and waits for the renders, answers and imports that follow from it. */
export async function settle(change?: () => unknown): Promise<void> {
  change?.();
  await vi.dynamicImportSettled();
}

/** Renders a component until the test ends. */
export async function show(component, props: object = {}) {
  const container = document.body.appendChild(document.createElement('div'));
  const update = (next: object) => settle(() => render(h(component, next), container));
  const unmount = () => settle(() => (render(null, container), container.remove()));
  onTestFinished(unmount);
  await update(props);
  return { container, update, unmount, text: () => textOf(container) };
}

/** The text of an element or of the page, without the marks that isolate a name's direction. */
export const textOf = (element: Element = document.body): string =>
  element.textContent.replaceAll(/[\u2066-\u2069]/g, '');

type Target = string | RegExp | Element;

export const button = (name: string | RegExp) => screen.getByRole('button', { name });

/** Finds a control by its label, which may be followed by "(optional)". */
export function field(label: Target): HTMLInputElement {
  if (label instanceof Element) return label;
  const isLabel = (text: string) => text === label || text === `${label} (optional)`;
  return screen.getByLabelText(typeof label === 'string' ? isLabel : label);
}

/** The tones of the page's notices, in order. */
export const noticeTones = () => [...document.querySelectorAll('.notice')].map(({ dataset }) => dataset.tone);

/** The texts of a table's cells, row by row, without its headings. */
export const tableRows = (table: Element = screen.getByRole('table')) =>
  [...table.querySelectorAll('tbody tr')].map((row) => [...row.children].map((cell) => textOf(cell).trim()));

/** Clicks a button, given by its name, or any element. */
export const press = (target: Target) =>
  settle(() => fireEvent.click(target instanceof Element ? target : button(target)));

/** Clicks a radio button or a checkbox, given by its label. */
export const choose = (label: Target) => press(field(label));

/** Replaces the value of a text field or a select, given by its label. */
export const fill = (label: Target, value: string) =>
  settle(() => {
    const element = field(label);
    fireEvent.input(element, { target: { value } });
    fireEvent.change(element);
  });

/** Chooses files in a file field. */
export const upload = (label: Target, ...files: File[]) =>
  settle(() => fireEvent.change(field(label), { target: { files } }));

/** Submits the last form on the page, as Enter does. */
export const submit = (form: Element = [...document.forms].at(-1)) => settle(() => fireEvent.submit(form));

export const signIn = (person: object = {}) =>
  settle(() => (session.value = { kind: 'signed-in', person: { id: 'me', role: 'patient', ...person } }));

export const lock = (reason = 'idle') => settle(() => (session.value = { kind: 'locked', name: '', reason }));

export const visit = (path: string) => settle(() => navigate(path));
