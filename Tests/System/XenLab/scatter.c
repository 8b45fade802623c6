/* scatter COUNT DEVICE [OTHER]: prints the rates of synchronous writes of 4 KiB. The devices take turns. Each run has the same places. */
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
    if (count < 3 || count > 4) errx(2, "usage: scatter COUNT DEVICE [OTHER]");
    int writes = atoi(words[1]), devices = count - 2, files[2];
    char **paths = words + 2;
    double seconds[2] = {0};
    for (int each = 0; each < devices; each++) {
        files[each] = open(paths[each], O_WRONLY | O_DIRECT | O_DSYNC);
        if (files[each] < 0) err(1, "%s", paths[each]);
    }
    off_t blocks = lseek(files[0], 0, SEEK_END) / sizeof block;
    for (int done = 0; done < writes; done++) {
        off_t place = random() % blocks * sizeof block;
        for (int each = 0; each < devices; each++) {
            double began = now();
            if (pwrite(files[each], block, sizeof block, place) != sizeof block) err(1, "%s", paths[each]);
            seconds[each] += now() - began;
        }
    }
    for (int each = 0; each < devices; each++) printf("%.1f ", writes / seconds[each]);
    puts("");
}
