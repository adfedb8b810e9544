import { currentPath, navigate } from './location.ts';

/**
 * Like `navigate`, for a handler that continues after a wait. It does nothing once the user has gone to another page. It
 * outlives its component, which the end of the user's access can remove first.
 */
export function usePageNavigate(): typeof navigate {
  const path = currentPath.value;
  return (...target) => {
    if (currentPath.value === path) navigate(...target);
  };
}
