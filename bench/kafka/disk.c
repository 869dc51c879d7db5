/* Measures the disk without the page cache. Prints one JSON line:
 *   disk FILE MIB SYNCS      writes MIB to a new file in order, 1 MiB at a time, syncs at the end, and reads it back. Then overwrites
 *                            the file SYNCS times with 4 KiB and syncs after each write, as the server does with a reused log file */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define PIECE (1 << 20)
#define PAGE 4096
#define HUGE_PAGE (2 << 20)

static double seconds(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec * 1e-9;
}

static void check(int ok, const char *doing)
{
    if (!ok) {
        fprintf(stderr, "disk: %s: %s\n", doing, strerror(errno));
        exit(1);
    }
}

static int ascending(const void *left, const void *right)
{
    double a = *(const double *)left, b = *(const double *)right;
    return (a > b) - (a < b);
}

int main(int argc, char **argv)
{
    if (argc != 4) {
        fprintf(stderr, "usage: disk FILE MIB SYNCS\n");
        return 2;
    }
    long mib = atol(argv[2]), syncs = atol(argv[3]);
    void *piece = aligned_alloc(HUGE_PAGE, HUGE_PAGE);
    /* As in the server. A disk can be twice as fast with memory that is in one piece. */
    madvise(piece, HUGE_PAGE, MADV_HUGEPAGE);
    double *times = calloc((size_t)syncs, sizeof *times);
    memset(piece, 'd', PIECE);
    int file = open(argv[1], O_CREAT | O_TRUNC | O_RDWR | O_DIRECT, 0600);
    if (file < 0 && errno == EINVAL)
        file = open(argv[1], O_CREAT | O_TRUNC | O_RDWR, 0600);
    check(file >= 0, "open");
    double began = seconds();
    for (long i = 0; i < mib; i++)
        check(write(file, piece, PIECE) == PIECE, "write");
    check(!fdatasync(file), "sync");
    double rate = (double)mib * PIECE / 1e6 / (seconds() - began);
    began = seconds();
    for (long i = 0; i < mib * PIECE / HUGE_PAGE; i++)
        check(pread(file, piece, HUGE_PAGE, i * HUGE_PAGE) == HUGE_PAGE, "read");
    double read_rate = (double)mib * PIECE / 1e6 / (seconds() - began);
    for (long i = 0; i < syncs; i++) {
        began = seconds();
        check(pwrite(file, piece, PAGE, i % (mib * PIECE / PAGE) * PAGE) == PAGE, "write");
        check(!fdatasync(file), "sync");
        times[i] = (seconds() - began) * 1e3;
    }
    qsort(times, (size_t)syncs, sizeof *times, ascending);
    printf("{\"megabytesPerSecond\": %.0f, \"readMegabytesPerSecond\": %.0f, \"syncP50\": %.4f, \"syncP99\": %.4f}\n",
           rate, read_rate, times[syncs / 2], times[syncs * 99 / 100]);
    close(file);
    unlink(argv[1]);
    return 0;
}
