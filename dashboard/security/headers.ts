const DENIED_FEATURES = [
  'accelerometer',
  'autoplay',
  'camera',
  'display-capture',
  'encrypted-media',
  'fullscreen',
  'gamepad',
  'geolocation',
  'gyroscope',
  'hid',
  'idle-detection',
  'magnetometer',
  'microphone',
  'midi',
  'payment',
  'picture-in-picture',
  'screen-wake-lock',
  'serial',
  'usb',
  'xr-spatial-tracking',
];

const BASELINE: Readonly<Record<string, string>> = {
  'Cache-Control': 'no-store',
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Cross-Origin-Embedder-Policy': 'require-corp',
  'Origin-Agent-Cluster': '?1',
  'Permissions-Policy': DENIED_FEATURES.map((feature) => `${feature}=()`).join(', '),
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
  'X-Frame-Options': 'DENY',
  'X-DNS-Prefetch-Control': 'off',
};

/** What kind of thing an answer is, as far as a browser treats it differently. */
export type ResponseKind = 'page' | 'asset' | 'key-worker' | 'service-worker' | 'data';

const POLICIES: Readonly<Record<ResponseKind, string>> = {
  // What the page needs and nothing more: its own script, worker, style, picture and API. No inline anything. A record
  // that the page itself opened is shown from `blob:`, as a picture or in a frame; such a frame inherits this policy.
  page: policy(
    [
      "script-src 'self'",
      "worker-src 'self'",
      "style-src 'self'",
      "img-src 'self' blob:",
      'frame-src blob:',
      "connect-src 'self'",
    ],
    'phr',
  ),
  asset: policy(["script-src 'self'", "connect-src 'self'"]),
  // A worker obeys the policy of its own script. This one alone may compile WebAssembly, for libsodium.
  'key-worker': policy(["script-src 'self' 'wasm-unsafe-eval'", "connect-src 'self'"]),
  // The service worker fetches what this node serves and nothing else.
  'service-worker': policy(["connect-src 'self'"]),
  // An answer that is no page shows nothing and runs nothing, even when a browser is made to open it.
  data: `${policy([])}; sandbox`,
};

/** The name of an asset changes with its content. */
const IMMUTABLE = 'public, max-age=31536000, immutable';

/** A year, and for all names below it: browsers ask this host over TLS alone. Over plain HTTP they ignore it. */
const STRICT_TRANSPORT = { 'Strict-Transport-Security': 'max-age=31536000; includeSubDomains' };

/**
 * The headers of every answer, refusals included.
 *
 * @param init.isHttps a proxy with TLS is in front, under a name of its own
 */
export function securityHeaders(
  kind: ResponseKind,
  init: { isHttps: boolean },
): Readonly<Record<string, string>> {
  return {
    ...BASELINE,
    ...(init.isHttps ? STRICT_TRANSPORT : {}),
    ...(kind === 'asset' || kind === 'key-worker' ? { 'Cache-Control': IMMUTABLE } : {}),
    'Content-Security-Policy': POLICIES[kind],
  };
}

/** A content security policy that forbids everything but `allowed`. */
function policy(allowed: readonly string[], trustedTypes = "'none'"): string {
  return [
    "default-src 'none'",
    ...allowed,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    `trusted-types ${trustedTypes}`,
  ].join('; ');
}
