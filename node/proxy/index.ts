/** #node/proxy: the re-encryption proxy that every node is. */
export {
  decodeProxyReply,
  PROXY_CONCURRENT_MAX,
  PROXY_PROTOCOL,
  PROXY_REQUEST_BYTES_MAX,
  PROXY_RESPONSE_BYTES_MAX,
  ReencryptionProxy,
  type ReencryptionProxyInit,
} from './reencryption-proxy.ts';
export { Resharer, type ResharerInit } from './resharer.ts';
export { REFUSALS_MAX, REFUSALS_UNKNOWN_MAX, type RecordedRefusal } from './refusal-log.ts';
export { PROXY_REFUSAL_CODES, ProxyRefusal, type ProxyRefusalCode } from './proxy-refusal.ts';
