import { useEffect } from 'preact/hooks';

const REFRESH_MS = 120_000;

/** Reloads every two minutes while the page is visible. A ward keeps its list open during a whole round. */
export function useRefresh(reload: () => void): void {
  useEffect(() => {
    const timer = window.setInterval(() => {
      if (!document.hidden) reload();
    }, REFRESH_MS);
    return () => window.clearInterval(timer);
  }, [reload]);
}
