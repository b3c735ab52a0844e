// Preloaded into every program of a simulated host. It adds what VMware's kernel does: locks, full datastores, its name.
// hostd/storage/locks.ts writes the files in /var/lock/vmfs.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static int slurp(const char *path, char *text, size_t size) {
  int fd = syscall(SYS_openat, AT_FDCWD, path, O_RDONLY);
  if (fd < 0) return 0;
  ssize_t count = read(fd, text, size - 1);
  close(fd);
  text[count < 0 ? 0 : count] = 0;
  return count > 0;
}

// The error that a lock gives, or 0.
static int locked(const char *path, int changes) {
  struct stat file;
  char name[128], text[256], kind[16], owner[32], self[32];
  long lapse_ms;
  if (stat(path, &file) != 0 || !S_ISREG(file.st_mode)) return 0;
  snprintf(name, sizeof name, "/var/lock/vmfs/%lu-%lu", (unsigned long)file.st_dev, (unsigned long)file.st_ino);
  if (!slurp(name, text, sizeof text) || sscanf(text, "%15s %31s %ld", kind, owner, &lapse_ms) != 3) return 0;
  snprintf(name, sizeof name, "/var/lock/vmfs/%s.silent", owner);
  if (stat(name, &file) == 0) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if ((now.tv_sec - file.st_mtim.tv_sec) * 1000 + (now.tv_nsec - file.st_mtim.tv_nsec) / 1000000 >= lapse_ms) return 0;
  }
  if (strncmp(kind, "vmx", 3) == 0) {
    if (slurp("/etc/hostname", self, sizeof self) && strcmp(self, owner) == 0) return 0;
    return changes ? EBUSY : strcmp(kind, "vmx") == 0 ? EINVAL : 0;
  }
  return changes || strcmp(kind, "readable") != 0 ? EBUSY : 0;
}

static int is_full(const char *path) {
  char folder[PATH_MAX], resolved[PATH_MAX], id[64], name[128];
  snprintf(folder, sizeof folder, "%s", path);
  char *slash = strrchr(folder, '/');
  if (slash) *slash = 0;
  if (!realpath(slash ? folder : ".", resolved) || sscanf(resolved, "/vmfs/volumes/%63[^/]", id) != 1) return 0;
  snprintf(name, sizeof name, "/var/lock/vmfs/%s.full", id);
  return access(name, F_OK) == 0;
}

static int refused(const char *path, int changes, int writes) {
  int before = errno, error = locked(path, changes);
  if (!error && writes && is_full(path)) error = ENOSPC;
  errno = error ? error : before;
  return error;
}

static int open_checked(const char *path, int flags, va_list rest) {
  int writes = (flags & O_ACCMODE) != O_RDONLY;
  mode_t mode = flags & O_CREAT ? va_arg(rest, mode_t) : 0;
  return refused(path, writes, writes) ? -1 : syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}

#define OPEN(name) \
  int name(const char *path, int flags, ...) { \
    va_list rest; \
    va_start(rest, flags); \
    int fd = open_checked(path, flags, rest); \
    va_end(rest); \
    return fd; \
  }
OPEN(open)
OPEN(open64)
int __open_2(const char *path, int flags) { return open(path, flags); }
int __open64_2(const char *path, int flags) { return open(path, flags); }

#define FOPEN(name) \
  FILE *name(const char *path, const char *mode) { \
    int writes = strpbrk(mode, "wa+") != NULL; \
    return refused(path, writes, writes) ? NULL : REAL(name)(path, mode); \
  }
FOPEN(fopen)
FOPEN(fopen64)

int unlink(const char *path) { return refused(path, 1, 0) ? -1 : REAL(unlink)(path); }
int truncate(const char *path, off_t size) { return refused(path, 1, 0) ? -1 : REAL(truncate)(path, size); }
int rename(const char *from, const char *to) {
  return refused(from, 1, 0) || refused(to, 1, 0) ? -1 : REAL(rename)(from, to);
}

int uname(struct utsname *names) {
  int result = syscall(SYS_uname, names);
  strcpy(names->sysname, "VMkernel");
  slurp("/etc/hostname", names->nodename, sizeof names->nodename);
  slurp("/etc/vmware/release", names->release, sizeof names->release);
  return result;
}
