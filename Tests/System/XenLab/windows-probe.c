// The only process of the guest in windows.sh. It answers each line on the console with the values that Windows would read.
#define _GNU_SOURCE
#include <cpuid.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <unistd.h>

static size_t load(const char *path, char *bytes, size_t limit) {
  FILE *file = fopen(path, "r");
  return file ? fread(bytes, 1, limit, file) : 0;
}

static volatile uint8_t *physical(uint32_t address) {
  uint8_t *pages = mmap(NULL, 8192, PROT_READ, MAP_SHARED, open("/dev/mem", O_RDONLY), address & ~4095u);
  return pages == MAP_FAILED ? NULL : pages + address % 4096;
}

// The method ADDR of Xen's device returns the field at byte 20 of the operation region BIOS.
static volatile uint8_t *generation_id(void) {
  static char table[1 << 20], status[8];
  size_t size = load("/sys/firmware/acpi/tables/DSDT", table, sizeof table);
  load("/sys/bus/acpi/devices/XEN0000:00/status", status, sizeof status - 1);
  char *region = memmem(table, size, "\x5b\x80" "BIOS\0\x0c", 8);
  if (!region || !memmem(table, size, "VM_Gen_Counter", 14) || strcmp(status, "15\n")) return NULL;
  uint32_t address;
  memcpy(&address, region + 8, sizeof address);
  volatile uint8_t *field = physical(address + 20);
  return field ? physical(*(volatile uint32_t *)field) : NULL;
}

int main(void) {
  mount("dev", "/dev", "devtmpfs", 0, NULL);
  mount("sys", "/sys", "sysfs", 0, NULL);
  volatile uint8_t *id = generation_id();
  for (char line[80]; fgets(line, sizeof line, stdin); fflush(stdout)) {
    unsigned interface, privileges, b, c, d;
    __cpuid(0x40000001, interface, b, c, d);
    __cpuid(0x40000003, privileges, b, c, d);
    printf("%.4s %x ", (char *)&interface, privileges);
    for (int i = 0; id && i < 16; i++) printf("%02x", id[i]);
    printf(" GUEST heard %s", line);
  }
}
