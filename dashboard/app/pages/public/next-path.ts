/** The value of `?next=` if it is a path within this app. Anything else could redirect to another site. */
export function safeNextPath(search: string): string | undefined {
  const next = new URLSearchParams(search).get('next');
  return next !== null && /^\/[^/\\]/.test(next) ? next : undefined;
}
