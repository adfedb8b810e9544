/** The details that help users recognise their own devices. */
export interface UserAgentSummary {
  readonly browser: (typeof BROWSERS)[number][0] | 'program' | 'other';
  readonly system: (typeof SYSTEMS)[number][0] | 'other';
}

/** The first match wins, because most browsers also claim to be older ones. */
const BROWSERS = [
  ['edge', /\bEdg(e|A|iOS)?\//],
  ['opera', /\bOPR\//],
  ['firefox', /\b(Firefox|FxiOS)\//],
  ['chrome', /\b(Chrome|CriOS|Chromium|HeadlessChrome)\//],
  ['safari', /\bSafari\//],
] as const;

const SYSTEMS = [
  ['android', /\bAndroid\b/],
  ['ios', /\b(iPhone|iPad|iPod)\b/],
  ['windows', /\bWindows\b/],
  ['macos', /\bMac OS X\b/],
  ['linux', /\bLinux\b/],
] as const;

/**
 * Maps a User-Agent to a browser and a system from fixed lists. The header itself is untrusted and is not
 * stored.
 */
export function summarizeUserAgent(userAgent: string | undefined): UserAgentSummary {
  const text = (userAgent ?? '').slice(0, 512);
  const system = SYSTEMS.find(([, pattern]) => pattern.test(text))?.[0] ?? 'other';
  const browser = BROWSERS.find(([, pattern]) => pattern.test(text))?.[0];
  return { browser: browser ?? (text.startsWith('Mozilla/') ? 'other' : 'program'), system };
}
