import type { Backend } from '#crypto';

/** Loaded on demand, so that help and the offline commands start faster and run without the native add-on. */
export async function loadNativeBackend(): Promise<Backend> {
  const { createNativeBackend } = await import('#crypto/native');
  return await createNativeBackend();
}
