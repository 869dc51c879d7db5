/* What kload.c and qload.c share: Kafka's encoding, and connections to the leaders of one topic. */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#ifdef __aarch64__
#include <arm_acle.h>
#define _mm_crc32_u64 __crc32cd
#define _mm_crc32_u8 __crc32cb
#else
#include <nmmintrin.h>
#endif

static long partitions = 1, replicas = 1;
static long flush = 0;     /* 1: the topic gets flush.messages=1, which makes Apache Kafka sync */

enum { PARTITIONS_MAX = 4096, LINKS_MAX = 1024, FLIGHT_MAX = 8, BUFFER_BYTES = 64 << 20, BATCH_HEADER = 61 };
enum { PRODUCE = 0, FETCH = 1, METADATA = 3, OFFSET_COMMIT = 8, FIND_COORDINATOR = 10, CREATE_TOPICS = 19, INIT_PRODUCER_ID = 22 };

/* One client's connection to one leader. `next` has each partition's sequence number, or its offset to fetch. */
typedef struct { int socket, count, *partitions; long producer, sent, answered, *next; double due[FLIGHT_MAX]; } Link;

static Link links[LINKS_MAX];
static struct pollfd polled[LINKS_MAX];
static int link_count, leader_port[PARTITIONS_MAX];
static uint8_t request[BUFFER_BYTES], response[BUFFER_BYTES], *out, *in;
static const char *topic;

static void fail(const char *what, long code) { fprintf(stderr, "kload: %s (%ld)\n", what, code); exit(1); }
static double now(void) { struct timespec t; clock_gettime(CLOCK_MONOTONIC, &t); return t.tv_sec + t.tv_nsec / 1e9; }
static void put_at(uint8_t *at, int bytes, long value) { while (bytes--) *at++ = value >> 8 * bytes; }
static void put(int bytes, long value) { put_at(out, bytes, value); out += bytes; }
static void put_text(const char *text) { put(2, strlen(text)); out = mempcpy(out, text, strlen(text)); }
static void put_varint(long value) { for (value *= 2; value > 127; value >>= 7) *out++ = value | 128; *out++ = value; }
static int varint_bytes(long value) { return value < 64 ? 1 : value < 8192 ? 2 : 3; }
static long get(int bytes) { long value = (int8_t)*in++; while (--bytes) value = value * 256 + *in++; return value; }
static void skip(int length_bytes, int item_bytes) { long count = get(length_bytes); if (count > 0) in += count * item_bytes; }
static void begin(int key, int version) { out = request + 4; put(2, key); put(2, version); put(4, 0); put_text("kload"); }
static int ascending(const void *a, const void *b) { return (*(double *)a > *(double *)b) - (*(double *)a < *(double *)b); }

static uint32_t checksum(const uint8_t *at, const uint8_t *end)
{
    uint64_t crc = 0xffffffff, word;
    for (; end - at >= 8; at += 8) { memcpy(&word, at, 8); crc = _mm_crc32_u64(crc, word); }
    while (at < end) crc = _mm_crc32_u8(crc, *at++);
    return ~crc;
}

#include "secure.h"

static int dial(int port)
{
    struct sockaddr_in address = {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {0}};
    int made = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
    if (connect(made, (void *)&address, sizeof address)) fail("no connection to the port", port);
    setsockopt(made, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    secure(made);
    return made;
}

static void transmit(int to)
{
    put_at(request, 4, out - request - 4);
    if (!send_all(to, request, out - request)) fail("the connection ended", 0);
}

static void receive(int from)
{
    in = response;
    if (!receive_all(from, response, 4)) fail("the connection ended", 0);
    long length = get(4);
    if (length < 4 || length > BUFFER_BYTES || !receive_all(from, response, length)) fail("bad response", length);
}

static void create_topic(int server)
{
    begin(CREATE_TOPICS, 4); put(4, 1); put_text(topic); put(4, partitions); put(2, replicas); put(4, 0); put(4, flush);
    if (flush) { put_text("flush.messages"); put_text("1"); }
    put(4, 60000); put(1, 0);
    transmit(server); receive(server);
    in += 8; skip(2, 1);
    long error = get(2);
    if (error) fail("the topic was not created", error);
}

static int find_leaders(int server)
{
    long ids[64], ports[64], found = 0;
    begin(METADATA, 4); put(4, 1); put_text(topic); put(1, 0);
    transmit(server); receive(server);
    in += 4;
    int brokers = get(4);
    if (brokers > 64) fail("too many brokers", brokers);
    for (int b = 0; b < brokers; b++) { ids[b] = get(4); skip(2, 1); ports[b] = get(4); skip(2, 1); }
    skip(2, 1); in += 10; skip(2, 1); in++;
    partitions = get(4);
    if (partitions > PARTITIONS_MAX) fail("too many partitions", partitions);
    for (int i = 0; i < partitions; i++) {
        in += 2;
        long partition = get(4), leader = get(4);
        skip(4, 4); skip(4, 4);
        for (int b = 0; b < brokers; b++) if (ids[b] == leader) { leader_port[partition] = ports[b]; found++; }
    }
    return found && found == partitions;
}

static void connect_client(long producer)
{
    int first = link_count;
    for (int p = 0; p < partitions; p++) {
        int l = first;
        while (l < link_count && leader_port[links[l].partitions[0]] != leader_port[p]) l++;
        if (l == LINKS_MAX) fail("too many connections", l);
        if (l == link_count) {
            links[link_count++] = (Link){dial(leader_port[p]), .partitions = calloc(partitions, 4), .producer = producer, .next = calloc(partitions, 8)};
            polled[l] = (struct pollfd){links[l].socket, POLLIN, 0};
        }
        links[l].partitions[links[l].count++] = p;
    }
}

static long produce_error(Link *link)
{
    receive(link->socket);
    in += 4; skip(2, 1);
    for (long count = get(4); count--; in += 24) { in += 4; long error = get(2); if (error) return error; }
    return 0;
}

static void send_fetch(Link *link)
{
    begin(FETCH, 6); put(4, -1); put(4, 500); put(4, 1); put(4, 50 << 20); put(1, 0); put(4, 1); put_text(topic); put(4, link->count);
    for (int i = 0; i < link->count; i++) { put(4, link->partitions[i]); put(8, link->next[link->partitions[i]]); put(8, -1); put(4, 1 << 20); }
    transmit(link->socket);
}
