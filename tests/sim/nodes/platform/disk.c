// The simulated disks. This library is preloaded, so that it also sees SQLite's reads and writes.
//
// Disk n is the folder $SIM_ROOT/n. The library makes calls on it fail, and logs what a power cut may take back to
// $SIM_ROOT/log-n, which unsynced.ts interprets. disk.ts sends commands as access("/sim-disk/<command> <n> <a> <b>").
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { DISKS_MAX = 16, FILES_MAX = 16384, BAD_SECTORS_MAX = 32, PAGE = 4096 };

// Each countdown fires once, when it reaches zero. The first four stop the disk. Keep the order of disk.ts.
enum { OPERATION, BEFORE_SYNC, AFTER_SYNC, RENAME, READ, WRITE, SYNC, LOSSY_SYNC, SHORT_WRITES, COUNTDOWNS };

// A countdown counts only the calls on paths that contain its part. Keep the order of disk.ts.
static const char *PARTS[] = {"", "/backup/", "journal.log", ".deleted", "state.pages", "ledger.sqlite", "/accounts/", "/blocks/", ".car"};

typedef struct {
  FILE *log;
  struct { long left, part; } countdowns[COUNTDOWNS];
  int isStopped, isFull;
  struct { long inode, page; } badSectors[BAD_SECTORS_MAX];
} Disk;

typedef struct { Disk *disk; long inode; int isDsync, parts; } File;

static Disk disks[DISKS_MAX];
static File files[FILES_MAX];
static const char *root;
// Set while the simulator itself works on the files.
static int isBypassed;
// Set while the files of a process that has ended are closed, which must write nothing.
static int isFrozen;
static struct timespec now;
static long trashed;

static int fail(int code) { return errno = code, -1; }

static Disk *diskOf(const char *path) {
  if (!root) root = getenv("SIM_ROOT");
  if (isBypassed || !root || strncmp(path, root, strlen(root)) || path[strlen(root)] != '/') return NULL;
  int n = atoi(path + strlen(root) + 1);
  return n > 0 && n < DISKS_MAX && disks[n].log ? &disks[n] : NULL;
}

// libuv closes descriptors with syscall(), so an entry counts only while its inode matches.
static File *fileOf(int fd, struct stat *status) {
  if (isBypassed || fd < 0 || fd >= FILES_MAX || !files[fd].disk) return NULL;
  if (!fstat(fd, status) && (long)status->st_ino == files[fd].inode) return &files[fd];
  return files[fd].disk = NULL, NULL;
}

// The bit set of the parts that a path contains.
static int partsOf(const char *path) {
  int parts = 0;
  for (unsigned i = 0; i < sizeof PARTS / sizeof *PARTS; i++) parts |= !!strstr(path, PARTS[i]) << i;
  return parts;
}

// Counts a call, and says whether the countdown was running.
static int counts(Disk *disk, int countdown, int parts) {
  if (disk->countdowns[countdown].left == 0 || !(parts >> disk->countdowns[countdown].part & 1)) return 0;
  return disk->countdowns[countdown].left--, 1;
}

static int fires(Disk *disk, int countdown, int parts) {
  return counts(disk, countdown, parts) && disk->countdowns[countdown].left == 0;
}

static int inject(Disk *disk, const char *fault, int code) { return fprintf(disk->log, "fault %s\n", fault), fail(code); }

// Counts one change to the disk, and says whether the disk has stopped.
static int refuses(Disk *disk, int parts) {
  if (isFrozen) return 1;
  if (fires(disk, OPERATION, parts)) disk->isStopped = 1;
  return disk->isStopped;
}

// ---- Contents of files

static void touch(int fd) { futimens(fd, (struct timespec[]){now, now}); }

// Logs the whole pages that a write or a truncation is about to change.
static void logChange(const char *kind, File *file, int fd, long from, long to, long size) {
  long start = from / PAGE * PAGE, end = (to + PAGE - 1) / PAGE * PAGE;
  long length = start >= size ? 0 : (end < size ? end : size) - start;
  char *bytes = malloc(length + 1);
  if (syscall(SYS_pread64, fd, bytes, length, start) != length) abort();
  fprintf(file->disk->log, "%s %ld %ld %ld %ld %ld\n", kind, file->inode, start, end, size, length);
  fwrite(bytes, 1, length, file->disk->log);
  free(bytes);
}

// The index of a bad sector in this range of the file, or -1.
static int findBadSector(File *file, long from, long to) {
  for (int i = 0; i < BAD_SECTORS_MAX; i++) {
    long start = file->disk->badSectors[i].page * PAGE;
    if (file->disk->badSectors[i].inode == file->inode && start < to && from < start + PAGE) return i;
  }
  return -1;
}

static int syncFile(File *file) {
  Disk *disk = file->disk;
  if (fires(disk, BEFORE_SYNC, file->parts)) disk->isStopped = 1;
  if (refuses(disk, file->parts)) return fail(EIO);
  if (fires(disk, SYNC, file->parts)) return inject(disk, "failed-sync", EIO);
  if (fires(disk, LOSSY_SYNC, file->parts)) return fprintf(disk->log, "drop %ld\n", file->inode), inject(disk, "lossy-sync", EIO);
  fprintf(disk->log, "sync %ld\n", file->inode);
  if (fires(disk, AFTER_SYNC, file->parts)) disk->isStopped = 1;
  return 0;
}

// A negative offset means the descriptor's own position.
static ssize_t writeAt(int fd, const void *bytes, long length, long offset) {
  struct stat status;
  File *file = fileOf(fd, &status);
  if (file) {
    Disk *disk = file->disk;
    long from = offset >= 0 ? offset : fcntl(fd, F_GETFL) & O_APPEND ? status.st_size : lseek(fd, 0, SEEK_CUR);
    long room = (status.st_size + PAGE - 1) / PAGE * PAGE - from;
    if (refuses(disk, file->parts)) return fail(EIO);
    if (fires(disk, WRITE, file->parts)) return inject(disk, "failed-write", EIO);
    if (disk->isFull && length > room) {
      if (room <= 0) return inject(disk, "full-disk", ENOSPC);
      length = room;
    }
    if (length > 1 && counts(disk, SHORT_WRITES, file->parts)) {
      length /= 2;
      inject(disk, "short-write", 0);
    }
    logChange("write", file, fd, from, from + length, status.st_size);
    // A disk replaces a bad sector when it is written.
    for (int i; (i = findBadSector(file, from, from + length)) >= 0;) disk->badSectors[i].inode = 0;
  }
  long done = offset < 0 ? syscall(SYS_write, fd, bytes, length) : syscall(SYS_pwrite64, fd, bytes, length, offset);
  if (file) touch(fd);
  return file && file->isDsync && syncFile(file) ? -1 : done;
}

static ssize_t readAt(int fd, void *bytes, long length, long offset) {
  struct stat status;
  File *file = fileOf(fd, &status);
  if (file) {
    long from = offset >= 0 ? offset : lseek(fd, 0, SEEK_CUR);
    if (fires(file->disk, READ, file->parts)) return inject(file->disk, "failed-read", EIO);
    int bad = findBadSector(file, from, from + length < status.st_size ? from + length : status.st_size);
    if (bad >= 0 && (length = file->disk->badSectors[bad].page * PAGE - from) <= 0)
      return inject(file->disk, "unreadable-sector", EIO);
  }
  return offset < 0 ? syscall(SYS_read, fd, bytes, length) : syscall(SYS_pread64, fd, bytes, length, offset);
}

ssize_t write(int fd, const void *bytes, size_t length) { return writeAt(fd, bytes, length, -1); }
ssize_t pwrite64(int fd, const void *bytes, size_t length, off64_t at) { return writeAt(fd, bytes, length, at); }
ssize_t read(int fd, void *bytes, size_t length) { return readAt(fd, bytes, length, -1); }
ssize_t pread64(int fd, void *bytes, size_t length, off64_t at) { return readAt(fd, bytes, length, at); }

int ftruncate64(int fd, off64_t size) {
  struct stat status;
  File *file = fileOf(fd, &status);
  if (!file) return syscall(SYS_ftruncate, fd, size);
  if (refuses(file->disk, file->parts)) return fail(EIO);
  logChange("truncate", file, fd, size, status.st_size > size ? status.st_size : size, status.st_size);
  for (int i; (i = findBadSector(file, size + PAGE - 1, LONG_MAX)) >= 0;) file->disk->badSectors[i].inode = 0;
  return syscall(SYS_ftruncate, fd, size) ? -1 : (touch(fd), 0);
}

int fsync(int fd) {
  struct stat status;
  File *file = fileOf(fd, &status);
  return file ? syncFile(file) : 0;
}

int fdatasync(int fd) { return fsync(fd); }

// ---- Entries of directories

static long inodeOf(const char *path) {
  struct stat status;
  return lstat(path, &status) ? 0 : status.st_ino;
}

// Logs an entry as its directory's inode and its name, because the directory may be renamed later.
static void logEntry(Disk *disk, const char *path) {
  char directory[PATH_MAX];
  const char *name = strrchr(path, '/');
  snprintf(directory, sizeof directory, "%.*s", (int)(name - path), path);
  fprintf(disk->log, " %ld %s", inodeOf(directory), name + 1);
}

static void logCreation(Disk *disk, const char *kind, const char *path) {
  fprintf(disk->log, "%s %ld", kind, inodeOf(path));
  logEntry(disk, path);
  fputc('\n', disk->log);
}

static int move(Disk *disk, const char *kind, const char *from, const char *to) {
  if (syscall(SYS_renameat, AT_FDCWD, from, AT_FDCWD, to)) return -1;
  fputs(kind, disk->log);
  logEntry(disk, from);
  logEntry(disk, to);
  return fputc('\n', disk->log), 0;
}

// Deletes an entry by moving it to $SIM_ROOT/trash-n, from where a power cut can bring it back.
static int discard(Disk *disk, const char *kind, const char *path) {
  char trash[PATH_MAX];
  snprintf(trash, sizeof trash, "%s/trash-%ld/%ld", root, (long)(disk - disks), ++trashed);
  return move(disk, kind, path, trash);
}

// The number of entries of a directory, or -1 for anything else.
static int countEntries(const char *path) {
  DIR *directory = opendir(path);
  if (!directory) return -1;
  int count = -2;
  while (readdir(directory)) count++;
  return closedir(directory), count;
}

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int mode = va_arg(rest, int);
  va_end(rest);
  Disk *disk = diskOf(path);
  int writes = disk && (flags & O_ACCMODE) != O_RDONLY;
  int creates = disk && flags & O_CREAT && !inodeOf(path);
  if (creates && refuses(disk, partsOf(path))) return fail(EIO);
  // Logging a write needs to read the file.
  int fd = syscall(SYS_openat, AT_FDCWD, path, writes ? (flags & ~(O_ACCMODE | O_TRUNC | O_SYNC)) | O_RDWR : flags, mode);
  if (fd < 0) return fd;
  if (fd >= FILES_MAX) abort();
  files[fd] = (File){disk, disk ? inodeOf(path) : 0, flags & O_DSYNC, partsOf(path)};
  if (creates) {
    logCreation(disk, "create", path);
    touch(fd);
    // The inode may have belonged to a deleted file.
    for (int i; (i = findBadSector(&files[fd], 0, LONG_MAX)) >= 0;) disk->badSectors[i].inode = 0;
  }
  return writes && !creates && flags & O_TRUNC && ftruncate64(fd, 0) ? (close(fd), fail(EIO)) : fd;
}

int open(const char *path, int flags, ...) __attribute__((alias("open64")));

int mkdir(const char *path, mode_t mode) {
  Disk *disk = diskOf(path);
  if (disk && !inodeOf(path) && refuses(disk, partsOf(path))) return fail(EIO);
  if (syscall(SYS_mkdirat, AT_FDCWD, path, mode)) return -1;
  if (disk) logCreation(disk, "create", path);
  return 0;
}

int link(const char *from, const char *to) {
  Disk *disk = diskOf(to);
  if (disk && refuses(disk, partsOf(to))) return fail(EIO);
  if (syscall(SYS_linkat, AT_FDCWD, from, AT_FDCWD, to, 0)) return -1;
  if (disk) logCreation(disk, "link", to);
  return 0;
}

int unlink(const char *path) {
  Disk *disk = diskOf(path);
  if (!disk || countEntries(path) >= 0) return syscall(SYS_unlinkat, AT_FDCWD, path, 0);
  return refuses(disk, partsOf(path)) ? fail(EIO) : discard(disk, "delete", path);
}

int rmdir(const char *path) {
  Disk *disk = diskOf(path);
  if (!disk || countEntries(path) != 0) return syscall(SYS_unlinkat, AT_FDCWD, path, AT_REMOVEDIR);
  return refuses(disk, partsOf(path)) ? fail(EIO) : discard(disk, "delete", path);
}

int rename(const char *from, const char *to) {
  Disk *disk = diskOf(from);
  if (!disk || !inodeOf(from) || countEntries(to) > 0) return syscall(SYS_renameat, AT_FDCWD, from, AT_FDCWD, to);
  if (refuses(disk, partsOf(from))) return fail(EIO);
  if ((inodeOf(to) && discard(disk, "replace", to)) || move(disk, "rename", from, to)) return -1;
  if (fires(disk, RENAME, partsOf(from))) disk->isStopped = 1;
  return 0;
}

// ---- Commands

static void openLog(Disk *disk) {
  char path[PATH_MAX];
  snprintf(path, sizeof path, "%s/log-%ld", root = getenv("SIM_ROOT"), (long)(disk - disks));
  if (disk->log) fclose(disk->log);
  disk->log = fopen(path, "w");
}

static void addBadSector(Disk *disk, long inode, long page) {
  int i = 0;
  while (i < BAD_SECTORS_MAX - 1 && disk->badSectors[i].inode) i++;
  disk->badSectors[i].inode = inode;
  disk->badSectors[i].page = page;
}

int access(const char *path, int mode) {
  char command[16];
  long n, a, b;
  if (sscanf(path, "/sim-disk/%15s %ld %ld %ld", command, &n, &a, &b) != 4) return syscall(SYS_faccessat, AT_FDCWD, path, mode);
  Disk *disk = &disks[n];
  if (!strcmp(command, "time")) now = (struct timespec){a, b};
  else if (!strcmp(command, "is-stopped")) return disk->isStopped ? 0 : fail(ENOENT);
  else if (!strcmp(command, "countdown")) disk->countdowns[a].left = b;
  else if (!strcmp(command, "part")) disk->countdowns[a].part = b;
  else if (!strcmp(command, "resume")) disk->isStopped = 0;
  else if (!strcmp(command, "full")) disk->isFull = a;
  else if (!strcmp(command, "bad-sector")) addBadSector(disk, a, b);
  else if (!strcmp(command, "bypass")) isBypassed = a;
  else if (!strcmp(command, "freeze")) isFrozen = a;
  else if (!strcmp(command, "flush-log")) fflush(disk->log);
  else if (!strcmp(command, "clear-log")) openLog(disk);
  else if (!strcmp(command, "reset")) *disk = (Disk){disk->log};
  else return fail(ENOENT);
  return 0;
}
