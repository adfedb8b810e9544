// Runs components without a DOM. A test reads the elements that a component returns, and calls their handlers.
import { signal } from '@preact/signals';
import { act } from 'preact/test-utils';
import { vi } from 'vitest';
import { mountHook } from './hooks.ts';

const nodesOf = (tree) =>
  [tree]
    .flat(Infinity)
    .flatMap((node) => (node?.props ? [node, ...nodesOf([node.props.children, node.props.end])] : [node]));

/** The elements of a tree in document order, including those in an `end` slot. */
export const elementsOf = (tree) => nodesOf(tree).filter((node) => node?.props);

/** Finds the first element with this component name or text. */
export const find = (tree, name: string) =>
  elementsOf(tree).find(({ type, props }) => type?.name === name || props.children === name);

/** Runs an element's component, which shares the hooks of the caller. */
export const expand = ({ type, props }) => type(props);

/** The text of a tree, with every component expanded. */
export function textOf(node): string {
  if (Array.isArray(node)) return node.map(textOf).join('');
  if (node == null || typeof node === 'boolean') return '';
  if (typeof node !== 'object') return String(node);
  return textOf(typeof node.type === 'function' && !node.type.Consumer ? expand(node) : node.props.children);
}

/** Calls an element's handler, and waits for the promises and imports that it starts. */
export const fire = (element, handler: string, value?: unknown) =>
  act(async () => {
    await element.props[handler](value);
    await vi.dynamicImportSettled();
  });

/** Mounts a component or an element, without the components inside it. */
export async function mount(subject, initial: object = subject.props ?? {}) {
  const props = signal(initial);
  const hook = await mountHook(() => (subject.type ?? subject)(props.value));
  await act(() => vi.dynamicImportSettled());
  /** Finds the last element that sets a property, to `value` if one is given. */
  const byProp = (name: string, value?: unknown) =>
    elementsOf(hook.current).findLast((one) =>
      value === undefined ? one.props[name] !== undefined : one.props[name] === value,
    );
  return Object.assign(hook, {
    byProp,
    fire: (handler: string, value?: unknown) => fire(byProp(handler), handler, value),
    text: () =>
      nodesOf(hook.current)
        .filter((node) => typeof node === 'string')
        .join(' '),
    update: (next: object) => act(() => void (props.value = next)),
  });
}

/** Mounts a component with the named ones inside it. A function child receives its parent's loaded value. */
export function mountWith(component, props: object, ...inner: string[]) {
  function open(node) {
    if (Array.isArray(node)) return node.map(open);
    if (!node?.props) return node;
    if (inner.includes(node.type.name)) return open(expand(node));
    const { children, state } = node.props;
    const content = typeof children === 'function' ? children(state?.value, null, {}) : children;
    return { ...node, props: { ...node.props, children: open(content) } };
  }
  return mount((current) => open(component(current)), props);
}
