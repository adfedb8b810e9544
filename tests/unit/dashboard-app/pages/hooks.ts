import { h, render } from 'preact';
import { act } from 'preact/test-utils';
import { onTestFinished } from 'vitest';

/** Runs a hook in a component that renders nothing, and so needs no DOM. */
export async function mountHook<T>(useHook: () => T) {
  const root = { childNodes: [] } as unknown as Element;
  const hook = { current: undefined as T, unmount: () => act(() => render(null, root)) };
  function Probe() {
    hook.current = useHook();
    return null;
  }
  await act(() => render(h(Probe, {}), root));
  onTestFinished(hook.unmount);
  return hook;
}
