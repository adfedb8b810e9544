/** `#crypto/native`: the faster backend for Node. Browser code must never import it. */
export { createNativeBackend } from './backend/native/native-backend.ts';
