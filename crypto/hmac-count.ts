/**
 * The number of HMACs (RFC 2104) that the PRF of SCHEME 1 has computed in this thread. A search's cost is almost all
 * HMACs, so the tests limit this count instead of its time. The product never reads it.
 */
export const hmacs = { count: 0 };
