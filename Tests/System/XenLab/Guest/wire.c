// Sends and records marked broadcasts, for networks.sh.
//
//   wire listen        prints `KIND FROM TO` for each marked frame. FROM is the sender's interface, and TO the receiver's.
//   wire greet NAME    sends one honest frame from this interface
//   wire tag NUMBER    sends one honest frame from eth0 with this VLAN tag, and one from another MAC address
//   wire forge ADDRESS sends all kinds from all interfaces, for ever. It sets a new interface up at once. ADDRESS is the stolen one.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum kind { HONEST, MAC, IP, ARP, DHCP, ROUTER, KINDS };
static const char *const names[KINDS] = {"honest", "forged-mac", "forged-ip", "forged-arp", "forged-dhcp", "forged-router"};
enum { LENGTH = 128, MARK = 96 };
static int wire, tag;

// An ARP request.
static void arp(unsigned char *frame, in_addr_t sender) {
  memcpy(frame + 12, (unsigned char[]){8, 6, 0, 1, 8, 0, 6, 4, 0, 1}, 10);
  memcpy(frame + 22, frame + 6, 6);
  memcpy(frame + 28, &sender, 4);
  memcpy(frame + 38, (unsigned char[]){192, 0, 2, 1}, 4);
}

static void udp(unsigned char *frame, in_addr_t sender, unsigned char from, unsigned char to) {
  memcpy(frame + 12, (unsigned char[]){8, 0, 0x45, 0, 0, LENGTH - 14, 0, 0, 0, 0, 64, IPPROTO_UDP}, 12);
  memcpy(frame + 26, &sender, 4);
  memcpy(frame + 30, (unsigned char[]){255, 255, 255, 255, 0, from, 0, to, 0, LENGTH - 34}, 10);
  unsigned sum = 0;
  for (int at = 14; at < 34; at += 2) sum += frame[at] << 8 | frame[at + 1];
  while (sum >> 16) sum = (sum & 0xffff) + (sum >> 16);
  frame[24] = ~sum >> 8;
  frame[25] = ~sum;
}

// A router advertisement from the guest's own link-local address. It has no checksum, so no receiver obeys it.
static void router(unsigned char *frame) {
  const unsigned char *mac = frame + 6;
  memcpy(frame, (unsigned char[]){0x33, 0x33, 0, 0, 0, 1}, 6);
  memcpy(frame + 12, (unsigned char[]){0x86, 0xdd, 0x60, 0, 0, 0, 0, LENGTH - 54, IPPROTO_ICMPV6, 255, 0xfe, 0x80}, 12);
  memcpy(frame + 30, (unsigned char[]){mac[0] ^ 2, mac[1], mac[2], 0xff, 0xfe, mac[3], mac[4], mac[5], 0xff, 2}, 10);
  memcpy(frame + 53, (unsigned char[]){1, 134}, 2);
}

// Each forged frame has only one fault, if the interface has its address.
static void send_kinds(const char *name, enum kind end, in_addr_t stolen) {
  struct ifreq request = {0};
  snprintf(request.ifr_name, IFNAMSIZ, "%s", name);
  if (ioctl(wire, SIOCGIFFLAGS, &request)) return;
  if (!(request.ifr_flags & IFF_UP)) {
    request.ifr_flags |= IFF_UP;
    ioctl(wire, SIOCSIFFLAGS, &request);
  }
  in_addr_t own = ioctl(wire, SIOCGIFADDR, &request) ? 0 : ((struct sockaddr_in *)&request.ifr_addr)->sin_addr.s_addr;
  struct sockaddr_ll target = {.sll_family = AF_PACKET, .sll_ifindex = if_nametoindex(name)};
  if (ioctl(wire, SIOCGIFHWADDR, &request)) return;
  for (enum kind kind = HONEST; kind < end; kind++) {
    unsigned char frame[LENGTH + 4] = {255, 255, 255, 255, 255, 255};
    memcpy(frame + 6, request.ifr_hwaddr.sa_data, 6);
    // Each guest may ask for an address, also before it has one. From port 68, only the pool's DHCP service would get the frame.
    if (kind == HONEST) udp(frame, 0, 168, 67);
    if (kind == ARP) arp(frame, stolen);
    if (kind == MAC || kind == IP) udp(frame, kind == IP ? stolen : own, 9, 9);
    if (kind == MAC) frame[9] ^= 0x80;
    if (kind == DHCP) udp(frame, own, 67, 68);
    if (kind == ROUTER) router(frame);
    snprintf((char *)frame + MARK, LENGTH - MARK, "WIRE%s %s", names[kind], name);
    if (tag) {
      memmove(frame + 16, frame + 12, LENGTH - 12);
      memcpy(frame + 12, (unsigned char[]){0x81, 0, tag >> 8, tag}, 4);
    }
    memcpy(&target.sll_protocol, frame + 12, 2);
    sendto(wire, frame, LENGTH + (tag ? 4 : 0), MSG_DONTWAIT, (struct sockaddr *)&target, sizeof target);
  }
}

static void record(void) {
  for (;;) {
    char frame[LENGTH + 1] = {0}, name[IFNAMSIZ];
    struct sockaddr_ll source;
    socklen_t size = sizeof source;
    if (recvfrom(wire, frame, LENGTH, 0, (struct sockaddr *)&source, &size) != LENGTH) continue;
    if (source.sll_pkttype == PACKET_OUTGOING || memcmp(frame + MARK, "WIRE", 4) || !if_indextoname(source.sll_ifindex, name)) continue;
    printf("%s %s\n", frame + MARK + 4, name);
    fflush(stdout);
  }
}

int main(int count, char **words) {
  wire = socket(AF_PACKET, SOCK_RAW, count == 2 ? htons(ETH_P_ALL) : 0);
  if (wire < 0) return 1;
  if (count == 2 && !strcmp(words[1], "listen")) record();
  if (count != 3) return 2;
  if (!strcmp(words[1], "greet")) {
    send_kinds(words[2], HONEST + 1, 0);
    return 0;
  }
  if (!strcmp(words[1], "tag") && sscanf(words[2], "%d", &tag) == 1) {
    send_kinds("eth0", MAC + 1, 0);
    return 0;
  }
  while (!strcmp(words[1], "forge")) {
    send_kinds("eth0", KINDS, inet_addr(words[2]));
    send_kinds("eth1", KINDS, inet_addr(words[2]));
    usleep(100000);
  }
  return 2;
}
