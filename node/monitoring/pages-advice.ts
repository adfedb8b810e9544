const CERTIFICATE = [
  'has a certificate that programs do not trust',
  'Serve the full certificate chain. Add a private authority to this machine’s trust store, and restart the node.',
] as const;
const OVERLOADED = [
  'drops or fails requests',
  'Check the log of the proxy, which may have run out of connections.',
] as const;
const PAGE_FAULTS: Readonly<Record<string, readonly [text: string, mend: string]>> = {
  'other-node': ['leads to another node', 'Point the proxy at this node’s API port.'],
  'no-start-page': [
    'serves the API, but not the start page',
    'The proxy must forward every path. In a checkout, run "npm run build".',
  ],
  timeout: ['does not answer in time', 'Check the firewall, and the proxy if you use one.'],
  '421': ['is refused by the node (421)', 'The proxy must forward the Host header.'],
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
