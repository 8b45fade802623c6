// The only process of the guests in ends.sh. `ends=WORD` on the kernel's command line chooses what it does. After a failure it powers off.
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/kexec.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/io.h>
#include <sys/mount.h>
#include <sys/reboot.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static char text[1 << 16];

static char *load(const char *path) {
  FILE *file = fopen(path, "r");
  text[file ? fread(text, 1, sizeof text - 1, file) : 0] = 0;
  if (file) fclose(file);
  return text;
}

static void require(int holds, const char *what) {
  if (holds) return;
  perror(what);
  sleep(2);
  reboot(RB_POWER_OFF);
}

// The table FACP has the port of the PM1a status at byte 56. Bit 8 of that status is the power button.
static void await_button(void) {
  uint32_t port;
  memcpy(&port, load("/sys/firmware/acpi/tables/FACP") + 56, sizeof port);
  require(port != 0 && ioperm(port, 2, 1) == 0, "PM1a");
  while (!(inw(port) & 0x100)) usleep(200000);
  reboot(RB_POWER_OFF);
}

// Xen stops the domain before the second kernel would run, so an empty page is enough.
static void prepare_soft_reset(unsigned long address, unsigned long flags) {
  static char page[4096];
  struct kexec_segment segment = {page, sizeof page, (void *)address, sizeof page};
  require(syscall(SYS_kexec_load, address, 1, &segment, flags) == 0, "kexec_load");
  require(syscall(SYS_finit_module, open("/xen-netfront.ko", O_RDONLY), "", 0) == 0, "xen-netfront");
  while (strcmp(load("/sys/bus/xen/devices/vif-0/state"), "Connected\n")) sleep(1);
}

static unsigned long crash_area(void) {
  char *line = strstr(load("/proc/iomem"), " : Crash kernel");
  require(line != NULL, "crashkernel");
  while (line[-1] != ' ' && line[-1] != '\n') line--;
  return strtoul(line, NULL, 16);
}

int main(void) {
  mount("proc", "/proc", "proc", 0, NULL);
  mount("sys", "/sys", "sysfs", 0, NULL);
  const char *word = getenv("ends") ? getenv("ends") : "";
  if (!strcmp(word, "kexec")) {
    prepare_soft_reset(16 << 20, 0);
    // The pool restarts no unprotected guest that has run for less than 10 s.
    sleep(12);
    require(reboot(RB_KEXEC) == 0, "kexec");
  }
  if (!strcmp(word, "panic")) {
    prepare_soft_reset(crash_area(), KEXEC_ON_CRASH);
    require(write(open("/proc/sysrq-trigger", O_WRONLY), "c", 1) == 1, "sysrq");
  }
  if (!strcmp(word, "button") && fork() == 0) await_button();
  for (char line[80]; fgets(line, sizeof line, stdin); fflush(stdout)) printf("time=%ld GUEST heard %s", (long)time(NULL), line);
  require(0, "console");
}
