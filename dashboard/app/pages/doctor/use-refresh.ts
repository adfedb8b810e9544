import { useEffect } from 'preact/hooks';

const REFRESH_MS = 120_000;

/**
 * Reloads every two minutes while the page is visible, because ward staff keep the list open throughout a
 * round.
 */
export function useRefresh(reload: () => void): void {
  useEffect(() => {
    const timer = window.setInterval(() => {
      if (!document.hidden) reload();
    }, REFRESH_MS);
    return () => window.clearInterval(timer);
  }, [reload]);
}
