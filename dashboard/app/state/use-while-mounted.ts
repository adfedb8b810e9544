import { useLayoutEffect, useRef } from 'preact/hooks';

/** The latest value, for a handler that continues after a wait. It is undefined once the form has closed. */
export function useWhileMounted<T>(value: T): { readonly current: T | undefined } {
  const latest = useRef<T | undefined>(value);
  latest.current = value;
  useLayoutEffect(() => () => void (latest.current = undefined), []);
  return latest;
}
