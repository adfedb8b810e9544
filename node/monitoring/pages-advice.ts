const CERTIFICATE = [
  'has a certificate that programs do not trust',
  'Serve the full certificate chain. Add a private authority to this machine’s trust store, and restart the node.',
] as const;
const OVERLOADED = [
  'drops or fails requests',
  'Check the log of the proxy, which may have run out of connections.',
] as const;
const FORWARD_HOST =
  'The proxy must forward the Host header unchanged, with its port. Apache: "ProxyPreserveHost On". nginx: "proxy_set_header Host $http_host;".';
const PAGE_FAULTS: Readonly<Record<string, readonly [text: string, mend: string]>> = {
  'other-node': ['leads to another node', 'Point the proxy at this node’s API port.'],
  'no-start-page': [
    'serves the API, but not the start page',
    'The proxy must forward every path. In a checkout, run "npm run build".',
  ],
  timeout: ['does not answer in time', 'Check the firewall, and the proxy if you use one.'],
  'host-replaced': ['has a proxy that replaces the Host header', FORWARD_HOST],
  'origin-refused': [
    'has a proxy that replaces the Host or Origin header, so nobody can sign in',
    `${FORWARD_HOST} It must leave Origin as it is.`,
  ],
  'origin-dropped': [
    'has a proxy that removes the Origin header, so nobody stays signed in',
    'The proxy must forward the Origin and Sec-Fetch-Site headers.',
  ],
  'cookies-dropped': [
    'has a proxy that removes cookies, so nobody stays signed in',
    'The proxy must forward the Cookie and Set-Cookie headers.',
  ],
  'post-refused': [
    'does not pass on a browser’s POST request, so nobody can sign in',
    'The proxy and any web application firewall must forward every method, with its headers. Check their logs.',
  ],
  'address-not-written': [
    'does not tell the node a visitor’s address in X-Forwarded-For, so visitors share one rate limit or can claim a trusted address',
    'The proxy must add that address as the last entry. HAProxy: "option forwardfor". Apache: "ProxyAddHeaders On". nginx: "proxy_set_header X-Forwarded-For $remote_addr;". Without a proxy, set api.behindProxy to false.',
  ],
  'address-ignored': [
    'has a proxy whose X-Forwarded-For the node ignores, so all visitors share one rate limit',
    'Set api.behindProxy to true, and let only the proxy reach the node’s ports for the pages.',
  ],
  '421': ['is refused by the node (421)', FORWARD_HOST],
  '502': ['reaches the proxy, but not the node (502)', 'Point the proxy at the API port.'],
  '500': OVERLOADED,
  ECONNRESET: OVERLOADED,
  ENOTFOUND: ['does not resolve', 'Add the name to your DNS.'],
  ECONNREFUSED: ['is refused: nothing listens there', 'Start the proxy, or point the name at it.'],
  CERT_HAS_EXPIRED: ['has a certificate that has expired', 'Renew it, and reload the proxy if you use one.'],
  ERR_TLS_CERT_ALTNAME_INVALID: ['has a certificate for another name', 'Get a certificate for this name.'],
  DEPTH_ZERO_SELF_SIGNED_CERT: CERTIFICATE,
  SELF_SIGNED_CERT_IN_CHAIN: CERTIFICATE,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: CERTIFICATE,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: CERTIFICATE,
};

/** Completes a sentence about the address of the pages, and gives the remedy. */
export const describePagesFault = (fault: string): readonly [text: string, mend: string] =>
  PAGE_FAULTS[fault] ?? [`does not lead to this node (${fault})`, 'Check the proxy and its log.'];
