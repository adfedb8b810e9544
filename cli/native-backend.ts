import { CodedError } from '#base';
import type { Backend } from '#crypto';

/** The codes with which sodium-native's loader reports an add-on that it cannot load or find. */
const ADDON_FAILURES: ReadonlySet<unknown> = new Set(['CANNOT_LOAD', 'ADDON_NOT_FOUND']);

class NativeLibraryError extends CodedError<'native-unavailable'> {
  override readonly name = 'NativeLibraryError';
}

/** Loaded on demand, so that help and the offline commands start faster and run without the native add-on. */
export async function loadNativeBackend(): Promise<Backend> {
  const { createNativeBackend } = await import('#crypto/native').catch((error: unknown) => {
    if (!(error instanceof Error && 'code' in error && ADDON_FAILURES.has(error.code))) throw error;
    const reason =
      error.cause instanceof Error ? error.cause.message : 'sodium-native has no build for this system';
    throw new NativeLibraryError('native-unavailable', {
      message: `native-unavailable: ${reason}`,
      cause: error,
    });
  });
  return await createNativeBackend();
}
