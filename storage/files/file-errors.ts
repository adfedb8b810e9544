const hasCode = (error: unknown, ...codes: string[]): boolean =>
  error instanceof Error && 'code' in error && codes.includes(String(error.code));

export const isMissing = (error: unknown): boolean => hasCode(error, 'ENOENT', 'ENOTDIR');

/** Whether an error indicates a bad sector or file system corruption. */
export const isUnreadable = (error: unknown): boolean => hasCode(error, 'EIO', 'EUCLEAN', 'EBADMSG');

export const isDiskFull = (error: unknown): boolean => hasCode(error, 'ENOSPC', 'EDQUOT');
