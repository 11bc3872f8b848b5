/*
 * Records what a power failure would leave of a data folder. The library is preloaded into the server's process.
 *
 * FLUSHES_FOLDER  the data folder
 * FLUSHES_RECORD  a folder for the records. A flush of a file copies its content to a record with the identity of the file as its
 *                 name. A flush of a folder writes a line "f|d IDENTITY NAME" for each entry. The record of the data folder
 *                 itself is "root". While a file "stall" exists there, flushes do not return. While a file "ignore" exists
 *                 there, they succeed without an effect.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static pthread_mutex_t one_at_a_time = PTHREAD_MUTEX_INITIALIZER;

/* With the time of birth, because the number of a deleted file's inode is used again. Returns 'd' or 'f'; 0 if it is gone. */
static char identify(int folder, const char *name, char *identity)
{
    struct statx status;
    if (statx(folder, name, AT_EMPTY_PATH, STATX_INO | STATX_BTIME | STATX_TYPE, &status) != 0)
        return 0;
    sprintf(identity, "%llu-%lld.%u", status.stx_ino, status.stx_btime.tv_sec, status.stx_btime.tv_nsec);
    return S_ISDIR(status.stx_mode) ? 'd' : 'f';
}

static void list(const char *path, int record)
{
    DIR *folder = opendir(path);
    char identity[96], kind;
    for (struct dirent *entry; folder != NULL && (entry = readdir(folder)) != NULL;) {
        if (entry->d_name[0] != '.' && (kind = identify(dirfd(folder), entry->d_name, identity)) != 0)
            dprintf(record, "%c %s %s\n", kind, identity, entry->d_name);
    }
    if (folder != NULL)
        closedir(folder);
}

/* Closing another descriptor of the file would release SQLite's locks, but SQLite's own descriptors are readable. */
static void copy(int file, const char *link, int record)
{
    int readable = (fcntl(file, F_GETFL) & O_ACCMODE) == O_WRONLY ? open(link, O_RDONLY) : file;
    off_t offset = 0;
    while (sendfile(record, readable, &offset, 1 << 30) > 0)
        continue;
    if (readable != file)
        close(readable);
}

int fsync(int file)
{
    const char *folder = getenv("FLUSHES_FOLDER"), *records = getenv("FLUSHES_RECORD");
    char link[64], path[PATH_MAX] = { 0 }, identity[96];
    char stall[PATH_MAX], ignore[PATH_MAX], partial[PATH_MAX], complete[PATH_MAX];
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (readlink(link, path, sizeof path - 1) < 0 || strncmp(path, folder, strlen(folder)) != 0)
        return syscall(SYS_fsync, file);
    snprintf(stall, sizeof stall, "%s/stall", records);
    while (access(stall, F_OK) == 0)
        usleep(10000);
    snprintf(ignore, sizeof ignore, "%s/ignore", records);
    if (access(ignore, F_OK) == 0)
        return 0;

    pthread_mutex_lock(&one_at_a_time);
    char kind = identify(file, "", identity);
    snprintf(partial, sizeof partial, "%s/partial", records);
    snprintf(complete, sizeof complete, "%s/%s", records, strcmp(path, folder) == 0 ? "root" : identity);
    int record = open(partial, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    if (kind == 'd')
        list(path, record);
    else
        copy(file, link, record);
    close(record);
    int result = rename(partial, complete);
    pthread_mutex_unlock(&one_at_a_time);
    return result;
}

int fdatasync(int file)
{
    return fsync(file);
}
