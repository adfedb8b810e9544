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

/** The kinds of response that need different security headers. */
export type ResponseKind = 'page' | 'asset' | 'key-worker' | 'service-worker' | 'data';

const POLICIES: Readonly<Record<ResponseKind, string>> = {
  // Allows only the page's own scripts, workers, styles, images and API, and nothing inline. A record that
  // the page has decrypted is shown from `blob:`, as an image or in a frame, which inherits this policy.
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
  // A worker follows the policy of its own script. Only this one may compile WebAssembly, for libsodium and Argon2id.
  'key-worker': policy(["script-src 'self' 'wasm-unsafe-eval'", "connect-src 'self'"]),
  // The service worker may fetch only from this node.
  'service-worker': policy(["connect-src 'self'"]),
  // Any other response can neither display nor run anything, even if a browser is tricked into opening it.
  data: `${policy([])}; sandbox`,
};

/** Assets can be cached indefinitely, because an asset's name changes with its content. */
const IMMUTABLE = 'public, max-age=31536000, immutable';

/**
 * Makes browsers use only TLS for this host and its subdomains for a year. They ignore it over plain HTTP.
 */
const STRICT_TRANSPORT = { 'Strict-Transport-Security': 'max-age=31536000; includeSubDomains' };

/**
 * The headers of every response, including errors.
 *
 * @param init.isHttps whether the node is served over TLS under a public name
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
