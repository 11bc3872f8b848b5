/*
 * Injects disk errors. The library is preloaded into a process and makes its calls on files fail while a control file exists.
 *
 * FAULTS_CONTROL  the path of the control file. Its text is "NUMBER CALLS ERRNO AFTER COUNT PATTERN":
 *   NUMBER   distinguishes the fault from earlier ones
 *   CALLS    the kinds of the failing calls, separated by commas: read, write, flush, rename
 *   ERRNO    their error. With 0 they wait until the control file is deleted, and then succeed
 *   AFTER    how many matching calls succeed first
 *   COUNT    how many fail then; -1 means all. Calls are counted over all processes, so a restart does not repeat the fault
 *   PATTERN  an extended pattern of fnmatch for the whole path. A rename matches with either of its paths
 * FAULTS_VOLUME   "SIZE FREE": the megabytes that every file system reports, whatever it has
 *
 * The library creates FAULTS_CONTROL.loaded when it is loaded, and appends the line "CALL PATH" to FAULTS_CONTROL.hits for each
 * failed call, so that a test can verify that its fault has occurred.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

static const char *control;

/* Returns the length of the file after this text. Uses system calls, because the functions of libc are intercepted. */
static long append(const char *suffix, const char *text)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s%s", control, suffix);
    long file = syscall(SYS_openat, AT_FDCWD, path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (file < 0)
        return 0;
    syscall(SYS_write, file, text, strlen(text));
    long length = syscall(SYS_lseek, file, 0L, SEEK_CUR);
    syscall(SYS_close, file);
    return length;
}

__attribute__((constructor)) static void loaded(void)
{
    control = getenv("FAULTS_CONTROL");
    if (control != NULL)
        append(".loaded", "");
}

/* Returns the error for a call on a descriptor, or on a path if one is given. 0 means that the call succeeds. */
static int error_of(const char *call, int file, const char *path)
{
    long opened = control == NULL ? -1 : syscall(SYS_openat, AT_FDCWD, control, O_RDONLY | O_CLOEXEC);
    if (opened < 0)
        return 0;
    char text[1024] = { 0 }, calls[32] = { 0 }, resolved[PATH_MAX];
    syscall(SYS_read, opened, text, sizeof text - 1);
    syscall(SYS_close, opened);
    int number, error, after, count, pattern = 0;
    if (sscanf(text, "%d %31s %d %d %d %n", &number, calls, &error, &after, &count, &pattern) != 5 || !strstr(calls, call))
        return 0;

    if (path == NULL) {
        char link[64];
        snprintf(link, sizeof link, "/proc/self/fd/%d", file);
        long length = syscall(SYS_readlinkat, AT_FDCWD, link, resolved, sizeof resolved - 1);
        if (length < 0 || resolved[0] != '/')
            return 0;
        resolved[length] = 0;
        path = resolved;
    }

    if (fnmatch(text + pattern, path, FNM_EXTMATCH) != 0)
        return 0;
    snprintf(text, sizeof text, ".calls-%d", number);
    long ordinal = append(text, ".");
    if (ordinal <= after || (count >= 0 && ordinal > after + count))
        return 0;
    snprintf(text, sizeof text, "%s %.900s\n", call, path);
    append(".hits", text);
    while (error == 0 && access(control, F_OK) == 0)
        usleep(20000);
    return error;
}

/* Returns whether a call has to fail, and sets errno in this case. */
static int fails(const char *call, int file, const char *path)
{
    int saved = errno, error = error_of(call, file, path);
    errno = error != 0 ? error : saved;
    return error != 0;
}

#define INTERCEPT_IF(failing, result, name, parameters, arguments)               \
    result name parameters                                                       \
    {                                                                            \
        static result(*real) parameters;                                         \
        if (real == NULL)                                                        \
            real = (result(*) parameters)dlsym(RTLD_NEXT, #name);                \
        return (failing) ? -1 : real arguments;                                  \
    }

#define INTERCEPT(call, result, name, parameters, arguments)                     \
    INTERCEPT_IF(fails(call, file, NULL), result, name, parameters, arguments)

#define RENAME_FAILS (fails("rename", -1, from) || fails("rename", -1, to))
#define COPY_FAILS (fails("read", from, NULL) || fails("write", to, NULL))

INTERCEPT_IF(RENAME_FAILS, int, rename, (const char *from, const char *to), (from, to))
/* .NET tries a link after a failed rename. */
INTERCEPT_IF(RENAME_FAILS, int, link, (const char *from, const char *to), (from, to))
INTERCEPT_IF(COPY_FAILS, ssize_t, sendfile, (int to, int from, off_t *offset, size_t length), (to, from, offset, length))
INTERCEPT_IF(COPY_FAILS, ssize_t, sendfile64, (int to, int from, off64_t *offset, size_t length), (to, from, offset, length))
INTERCEPT("read", ssize_t, read, (int file, void *bytes, size_t length), (file, bytes, length))
INTERCEPT("read", ssize_t, pread, (int file, void *bytes, size_t length, off_t offset), (file, bytes, length, offset))
INTERCEPT("read", ssize_t, pread64, (int file, void *bytes, size_t length, off64_t offset), (file, bytes, length, offset))
INTERCEPT("read", ssize_t, readv, (int file, const struct iovec *parts, int count), (file, parts, count))
INTERCEPT("read", ssize_t, preadv, (int file, const struct iovec *parts, int count, off_t offset),
          (file, parts, count, offset))
INTERCEPT("read", ssize_t, preadv64, (int file, const struct iovec *parts, int count, off64_t offset),
          (file, parts, count, offset))
INTERCEPT("write", ssize_t, write, (int file, const void *bytes, size_t length), (file, bytes, length))
INTERCEPT("write", ssize_t, pwrite, (int file, const void *bytes, size_t length, off_t offset),
          (file, bytes, length, offset))
INTERCEPT("write", ssize_t, pwrite64, (int file, const void *bytes, size_t length, off64_t offset),
          (file, bytes, length, offset))
INTERCEPT("write", ssize_t, writev, (int file, const struct iovec *parts, int count), (file, parts, count))
INTERCEPT("write", ssize_t, pwritev, (int file, const struct iovec *parts, int count, off_t offset),
          (file, parts, count, offset))
INTERCEPT("write", ssize_t, pwritev64, (int file, const struct iovec *parts, int count, off64_t offset),
          (file, parts, count, offset))
INTERCEPT("write", int, ftruncate, (int file, off_t length), (file, length))
INTERCEPT("write", int, ftruncate64, (int file, off64_t length), (file, length))
INTERCEPT("write", int, fallocate, (int file, int mode, off_t offset, off_t length), (file, mode, offset, length))
INTERCEPT("write", int, fallocate64, (int file, int mode, off64_t offset, off64_t length), (file, mode, offset, length))
INTERCEPT("flush", int, fsync, (int file), (file))
INTERCEPT("flush", int, fdatasync, (int file), (file))

/* These functions return the error instead of setting errno. */
#define INTERCEPT_RESULT(name, type)                                             \
    int name(int file, type offset, type length)                                 \
    {                                                                            \
        static int (*real)(int, type, type);                                     \
        if (real == NULL)                                                        \
            real = (int (*)(int, type, type))dlsym(RTLD_NEXT, #name);            \
        return fails("write", file, NULL) ? errno : real(file, offset, length);  \
    }

INTERCEPT_RESULT(posix_fallocate, off_t)
INTERCEPT_RESULT(posix_fallocate64, off64_t)

int statfs64(const char *path, struct statfs64 *figures)
{
    int result = ((int (*)(const char *, struct statfs64 *))dlsym(RTLD_NEXT, "statfs64"))(path, figures);
    const char *volume = getenv("FAULTS_VOLUME");
    unsigned long long size, available;
    if (result == 0 && volume != NULL && sscanf(volume, "%llu %llu", &size, &available) == 2) {
        figures->f_bsize = figures->f_frsize = 1 << 20;
        figures->f_blocks = size;
        figures->f_bfree = figures->f_bavail = available;
    }
    return result;
}
