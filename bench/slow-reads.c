// Preloaded by "bench/run cold". While the file SLOW_READS_WHILE exists, each read of a table first sleeps for SLOW_READS_MICROS.
// The background thread is spared, because merges and the scrubber read in order, and the kernel reads ahead for them.
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

static int is_slow(int file) {
    char thread[16], link[32], path[4096];
    prctl(PR_GET_NAME, thread);
    if (strcmp(thread, "lutra backgroun") == 0 || access(getenv("SLOW_READS_WHILE"), F_OK) != 0)
        return 0;
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    ssize_t length = readlink(link, path, sizeof path);
    return length > 6 && memcmp(path + length - 6, ".table", 6) == 0;
}

ssize_t pread64(int file, void *target, size_t count, off64_t offset) {
    if (is_slow(file))
        usleep(atoi(getenv("SLOW_READS_MICROS")));
    return syscall(SYS_pread64, file, target, count, offset);
}
