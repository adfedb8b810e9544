/** Adds the directory to an error of SQLite, whose message names no path. Other errors stay as they are. */
export const namingDirectory = (error: unknown, option: string, directory: string): unknown =>
  error instanceof Error && 'errcode' in error
    ? new Error(`the database in ${option} ${directory} cannot be used (${error.message}): check its disk`, {
        cause: error,
      })
    : error;
