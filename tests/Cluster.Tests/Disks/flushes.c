/*
 * Records the calls that change a data folder, from which TearingDisk.cs derives what a power failure leaves. The library is
 * preloaded into the server's process. It replaces the functions that SQLite and .NET use.
 *
 * FLUSHES_FOLDER  the data folder
 * FLUSHES_RECORD  a folder for the file "trace", which DiskTrace.cs reads. Other files there control the flushes: while "stall"
 *                 exists, they do not return. With "ignore" they succeed without an effect, and with "fail" they fail without one.
 *                 What the process writes to "note" becomes a note in the trace. The first stalled flush creates "stalled".
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

/* As CallKind in DiskTrace.cs. */
enum kind { NOTE, CREATE_FILE, CREATE_FOLDER, RENAME, DELETE, WRITE, RESIZE, FLUSH };

/* Held from a call until its record is written, so that the trace has the order of the effects. */
static pthread_mutex_t one_at_a_time = PTHREAD_MUTEX_INITIALIZER;

static const char *in_records(const char *name, char *path)
{
    snprintf(path, PATH_MAX, "%s/%s", getenv("FLUSHES_RECORD"), name);
    return path;
}

static int is_set(const char *control)
{
    char path[PATH_MAX];
    return access(in_records(control, path), F_OK) == 0;
}

static const char *path_of(int file, char *path)
{
    char link[64];
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    ssize_t length = readlink(link, path, PATH_MAX - 1);
    path[length < 0 ? 0 : length] = 0;
    return path;
}

/* Returns the path within the data folder; NULL if it is not recorded. SQLite maps the index of a WAL, and rebuilds it. */
static const char *relative(const char *path)
{
    const char *folder = getenv("FLUSHES_FOLDER");
    size_t length = strlen(folder);
    if (strncmp(path, folder, length) != 0 || strstr(path + length, "-shm") || strstr(path + length, " (deleted)"))
        return NULL;
    if (path[length] == '/')
        return path + length + 1;
    return path[length] == 0 ? "" : NULL;
}

static void record(enum kind kind, const char *name, int64_t offset, const void *bytes, size_t length)
{
    static int trace = -1;
    char path[PATH_MAX];
    if (trace < 0)
        trace = syscall(SYS_openat, AT_FDCWD, in_records("trace", path), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    int64_t header[] = { kind, offset, strlen(name), length };
    struct iovec parts[] = { { header, sizeof header }, { (void *)name, strlen(name) }, { (void *)bytes, length } };
    if (writev(trace, parts, 3) != (ssize_t)(sizeof header + strlen(name) + length))
        abort();
}

/* Makes a system call, and returns its result. If it succeeds on a recorded path, the last argument records it. */
#define RETURN_RECORDED(path, call, recording)  \
    const char *name = relative(path);          \
    if (name == NULL)                           \
        return call;                            \
    pthread_mutex_lock(&one_at_a_time);         \
    long result = call;                         \
    if (result >= 0)                            \
        recording;                              \
    pthread_mutex_unlock(&one_at_a_time);       \
    return result

static void record_open(const char *name, int flags)
{
    if (flags & O_CREAT)
        record(CREATE_FILE, name, 0, NULL, 0);
    if (flags & O_TRUNC)
        record(RESIZE, name, 0, NULL, 0);
}

static void record_parts(const char *name, off64_t offset, const struct iovec *part, size_t written)
{
    for (size_t done = 0; done < written; part++) {
        size_t length = part->iov_len < written - done ? part->iov_len : written - done;
        record(WRITE, name, offset + done, part->iov_base, length);
        done += length;
    }
}

int open64(const char *path, int flags, ...)
{
    va_list rest;
    va_start(rest, flags);
    int mode = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, int) : 0;
    va_end(rest);
    RETURN_RECORDED(path, syscall(SYS_openat, AT_FDCWD, path, flags, mode), record_open(name, flags));
}

int mkdir(const char *path, mode_t mode)
{
    RETURN_RECORDED(path, syscall(SYS_mkdirat, AT_FDCWD, path, mode), record(CREATE_FOLDER, name, 0, NULL, 0));
}

int rename(const char *from, const char *to)
{
    const char *target = relative(to);
    RETURN_RECORDED(from, renameat(AT_FDCWD, from, AT_FDCWD, to),
                    record(target ? RENAME : DELETE, name, 0, target, target ? strlen(target) : 0));
}

int unlink(const char *path)
{
    RETURN_RECORDED(path, unlinkat(AT_FDCWD, path, 0), record(DELETE, name, 0, NULL, 0));
}

int rmdir(const char *path)
{
    RETURN_RECORDED(path, unlinkat(AT_FDCWD, path, AT_REMOVEDIR), record(DELETE, name, 0, NULL, 0));
}

ssize_t pwrite64(int file, const void *bytes, size_t length, off64_t offset)
{
    char path[PATH_MAX], note[PATH_MAX];
    if (strcmp(path_of(file, path), in_records("note", note)) == 0)
        record(NOTE, "", 0, bytes, length);
    RETURN_RECORDED(path, syscall(SYS_pwrite64, file, bytes, length, offset), record(WRITE, name, offset, bytes, result));
}

ssize_t pwritev64(int file, const struct iovec *parts, int count, off64_t offset)
{
    char path[PATH_MAX];
    RETURN_RECORDED(path_of(file, path), pwritev2(file, parts, count, offset, 0), record_parts(name, offset, parts, result));
}

int ftruncate64(int file, off64_t length)
{
    char path[PATH_MAX];
    RETURN_RECORDED(path_of(file, path), syscall(SYS_ftruncate, file, length), record(RESIZE, name, length, NULL, 0));
}

int fsync(int file)
{
    char path[PATH_MAX], mark[PATH_MAX];
    if (relative(path_of(file, path)) == NULL)
        return syscall(SYS_fsync, file);
    while (is_set("stall")) {
        syscall(SYS_mkdirat, AT_FDCWD, in_records("stalled", mark), 0777);
        usleep(10000);
    }
    if (is_set("ignore"))
        return 0;
    if (is_set("fail")) {
        errno = EIO;
        return -1;
    }
    /* The file can have been renamed meanwhile. */
    pthread_mutex_lock(&one_at_a_time);
    const char *name = relative(path_of(file, path));
    if (name != NULL)
        record(FLUSH, name, 0, NULL, 0);
    pthread_mutex_unlock(&one_at_a_time);
    return 0;
}

int fdatasync(int file)
{
    return fsync(file);
}
