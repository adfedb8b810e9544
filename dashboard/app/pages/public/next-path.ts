/** The value of `?next=` if it is a path within this app. Anything else could redirect to another site. */
export function safeNextPath(search: string): string | undefined {
  const next = new URLSearchParams(search).get('next');
  return next !== null && /^\/[^/\\]/.test(next) ? next : undefined;
}

/** A link to another step of the sign-in, which keeps the `?next=` of `search`. */
export function keepingNext(path: string, search: string): string {
  const next = safeNextPath(search);
  return next === undefined ? path : `${path}?next=${encodeURIComponent(next)}`;
}
