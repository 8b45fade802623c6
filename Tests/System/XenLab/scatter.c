/* scatter DEVICE COUNT: prints the rate of synchronous writes of 4 KiB. Each run has the same random places. */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec + time.tv_nsec / 1e9;
}

int main(int count, char **words) {
    static _Alignas(4096) char block[4096] = "written";
    if (count != 3) errx(2, "usage: scatter DEVICE COUNT");
    int device = open(words[1], O_WRONLY | O_DIRECT | O_DSYNC);
    if (device < 0) err(1, "%s", words[1]);
    off_t blocks = lseek(device, 0, SEEK_END) / sizeof block;
    int writes = atoi(words[2]);
    double began = now();
    for (int done = 0; done < writes; done++) {
        if (pwrite(device, block, sizeof block, random() % blocks * sizeof block) != sizeof block) err(1, "%s", words[1]);
    }
    printf("%.1f\n", writes / (now() - began));
}
