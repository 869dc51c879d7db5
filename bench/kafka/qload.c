/* Loads a queue with the requests of Java's share consumer, but at almost no cost of its own. The group has the topic's name.
 *   cc -O2 -march=native -o qload qload.c -lssl -lcrypto
 *   qload fill PORT TOPIC [NAME=NUMBER]...   creates the topic, and writes records with keys or with times
 *   qload work PORT TOPIC [NAME=NUMBER]...   takes and accepts `records` records
 *   qload wake PORT TOPIC [NAME=NUMBER]...   appends single records to an empty partition, for a waiting fetch and a waiting take in turn
 * It talks only to 127.0.0.1, stops at the first error or after two minutes, and prints one JSON line. */
#include "wire.h"

static long records = 100000, workers = 8, take = 500;
static long keys = 0;   /* how many keys the records have */
static long fails = 0;  /* 1: the records of key 0 are released */
static long due = 0;    /* records are due from this time on, in ms since 1970 */
static long spread = 1; /* and within this many ms */

enum { SHARE_FETCH = 78, ACCEPT = 1, RELEASE = 2, SIZE = 100, BATCH_RECORDS = 140, ACKS_BYTES = 32768 };

/* A worker's acknowledgements for its next request, and the accepts in them and in the request in flight. */
typedef struct { uint8_t acks[ACKS_BYTES]; long bytes, partitions, accepts, unconfirmed; } Worker;

static Worker all[LINKS_MAX];
static uint8_t topic_id[16];
static double *lateness;
static long timed;

static long wall(void) { struct timespec t; clock_gettime(CLOCK_REALTIME, &t); return t.tv_sec * 1000 + t.tv_nsec / 1000000; }
static void put_unsigned(long value) { for (; value > 127; value >>= 7) *out++ = value | 128; *out++ = value; }
static void put_short_text(const char *text) { put_unsigned(strlen(text) + 1); out = mempcpy(out, text, strlen(text)); }
static long get_unsigned(void) { long value = 0; int shift = 0; do { value |= (*in & 127L) << shift; shift += 7; } while (*in++ & 128); return value; }
static long get_varint(void) { long value = get_unsigned(); return (value >> 1) ^ -(value & 1); }
static void skip_text(void) { long length = get_unsigned(); if (length) in += length - 1; }
static void check(const char *what) { long error = get(2); if (error) fail(what, error); skip_text(); }
static double percentile(double *values, long count, int percent) { qsort(values, count, 8, ascending); return values[count * percent / 100]; }

static void find_topic_id(int server)
{
    begin(METADATA, 12); put(1, 0); put(1, 2); put(8, 0); put(8, 0); put_short_text(topic); put(4, 0);
    transmit(server); receive(server);
    in += 5;
    for (long brokers = get_unsigned(); --brokers; in++) { in += 4; skip_text(); in += 4; skip_text(); }
    skip_text(); in += 5; check("the topic is unknown");
    memcpy(topic_id, in, 16);
}

/* A partition has the keys that leave its number as the remainder. */
static void put_record(int delta, long number, int partition)
{
    put_varint(4 + varint_bytes(delta) + varint_bytes(SIZE) + SIZE + (keys ? 4 : 0) + (due ? 37 : 0));
    put(2, 0); put_varint(delta);
    if (keys) { put_varint(4); put(4, number % ((keys - partition - 1) / partitions + 1) * partitions + partition); } else put(1, 1);
    put_varint(SIZE); memset(out, 'x', SIZE); out += SIZE;
    put_varint(due > 0);
    if (due) out += sprintf((char *)out, "%cstreamhouse.deliver-at%c%ld", 2 * 22, 2 * 13, due + rand() % spread);
}

static void send_records(Link *link, int count)
{
    begin(PRODUCE, 7); put(2, -1); put(2, -1); put(4, 30000); put(4, 1); put_text(topic); put(4, link->count);
    for (int *partition = link->partitions; partition < link->partitions + link->count; partition++) {
        put(4, *partition); put(4, 0);
        uint8_t *first = out;
        put(8, 0); put(4, 0); put(4, -1); put(1, 2); put(4, 0);
        put(2, 0); put(4, count - 1); put(8, wall()); put(8, wall()); put(8, -1); put(6, -1); put(4, count);
        for (int i = 0; i < count; i++) put_record(i, link->next[*partition]++, *partition);
        put_at(first - 4, 4, out - first); put_at(first + 8, 4, out - first - 12); put_at(first + 17, 4, checksum(first + 21, out));
    }
    transmit(link->socket);
}

static void confirm_records(Link *link) { long error = produce_error(link); if (error) fail("a batch was refused", error); }

static void fill(void)
{
    for (long left = records / partitions; left > 0;) {
        int sent = 0;
        for (; sent < 32 && left > 0; sent++, left -= BATCH_RECORDS) send_records(links, left < BATCH_RECORDS ? left : BATCH_RECORDS);
        while (sent--) confirm_records(links);
    }
    puts("{}");
}

static void send_take(int l, long wait)
{
    Link *link = &links[l];
    Worker *worker = &all[l];
    char member[36];
    sprintf(member, "qload-%d-%d", getpid(), l);
    begin(SHARE_FETCH, 2); put(1, 0); put_short_text(topic); put_short_text(member); put(4, link->sent);
    put(4, wait); put(4, 1); put(4, 50 << 20); put(4, take); put(4, take); put(1, 1); put(1, 0);
    put(1, 2); out = mempcpy(out, topic_id, 16);
    put_unsigned(1 + (link->sent ? worker->partitions : link->count));
    if (!link->sent++) for (int i = 0; i < link->count; i++) { put(4, link->partitions[i]); put(1, 1); put(1, 0); }
    out = mempcpy(out, worker->acks, worker->bytes);
    put(1, 0); put(1, 1); put(1, 0);
    transmit(link->socket);
    worker->unconfirmed = worker->accepts;
    worker->bytes = worker->partitions = worker->accepts = 0;
}

/* Walks the batches of a response up to an offset, and decides about its record. */
static int judge(uint8_t **at, long offset)
{
    static long base;
    static uint8_t *batch_end;
    uint8_t *resume = in;
    if (offset < 0) { batch_end = *at; return 0; }
    do {
        in = *at;
        if (in == batch_end) { base = get(8); batch_end = *at + 12 + get(4); in = *at + BATCH_HEADER; }
        long length = get_varint();
        *at = in++ + length;
        get_varint();
    } while (base + get_varint() != offset);
    int type = get_varint() == 4 && get(4) == 0 && fails ? RELEASE : ACCEPT;
    if (due && timed < records) {
        char text[14] = {0};
        if ((lateness[timed++] = wall() - atol(memcpy(text, *at - 13, 13))) < 0) fail("a record came early", offset);
    }
    in = resume;
    return type;
}

static void read_partition(Worker *worker)
{
    long partition = get(4);
    check("a take was refused"); check("an acknowledgement was refused");
    in += 9;
    long bytes = get_unsigned();
    uint8_t *batches = in;
    in += bytes ? bytes - 1 : 0;
    long ranges = get_unsigned() - 1;
    if (!ranges) return;
    judge(&batches, -1);
    put(4, partition); put_unsigned(ranges + 1);
    for (; ranges--; in += 3) {
        long first = get(8), last = get(8);
        put(8, first); put(8, last); put_unsigned(last - first + 2);
        for (; first <= last; first++) worker->accepts += (*out++ = judge(&batches, first)) == ACCEPT;
        put(1, 0);
    }
    put(1, 0);
    worker->partitions++;
}

/* Returns the accepts that the response confirms. */
static long read_take(int l)
{
    receive(links[l].socket);
    in += 5; check("a request was refused"); in += 4;
    out = all[l].acks;
    for (long topics = get_unsigned(); --topics; in++) {
        in += 16;
        for (long count = get_unsigned(); --count; in++) read_partition(&all[l]);
    }
    all[l].bytes = out - all[l].acks;
    return all[l].unconfirmed;
}

static void work(void)
{
    double start = now();
    long accepted = 0;
    lateness = calloc(records, 8);
    for (int l = 0; l < workers; l++) send_take(l, 500);
    while (accepted < records) {
        poll(polled, workers, -1);
        for (int l = 0; l < workers; l++) if (polled[l].revents) { accepted += read_take(l); send_take(l, 500); }
    }
    printf("{\"recordsPerSecond\": %.0f, \"late\": %.0f}\n", accepted / (now() - start), percentile(lateness, timed, 99));
}

static void wake(void)
{
    enum { WRITER, READER, TAKER };
    double *fetches = calloc(records, 8), *takes = calloc(records, 8), *commits = calloc(records, 8), start;
    for (int i = 0; i < records; i++) {
        send_take(TAKER, 5000); usleep(1000);
        start = now(); send_records(&links[WRITER], 1); read_take(TAKER); takes[i] = now() - start;
        confirm_records(&links[WRITER]);
        if (all[TAKER].accepts != 1) fail("the take has not one record", all[TAKER].accepts);
        start = now(); send_take(TAKER, 0); read_take(TAKER); commits[i] = now() - start;

        links[READER].next[0] = links[WRITER].next[0];
        send_fetch(&links[READER]); usleep(1000);
        start = now(); send_records(&links[WRITER], 1); receive(links[READER].socket); fetches[i] = now() - start;
        confirm_records(&links[WRITER]);
        for (int twice = 0; twice < 2; twice++) { send_take(TAKER, 0); read_take(TAKER); }
    }
    printf("{\"fetch\": %.3f, \"take\": %.3f, \"commit\": %.3f}\n",
           percentile(fetches, records, 50) * 1e3, percentile(takes, records, 50) * 1e3, percentile(commits, records, 50) * 1e3);
}

int main(int count, char **arguments)
{
    if (count < 4) fail("usage: qload fill|work|wake PORT TOPIC [NAME=NUMBER]...", count);
#define SETTING(name) (sscanf(arguments[i], #name "=%ld", &name) == 1)
    for (int i = 4; i < count; i++)
        if (!(SETTING(records) || SETTING(partitions) || SETTING(workers) || SETTING(take) || SETTING(keys) || SETTING(fails) || SETTING(due) ||
              SETTING(spread))) fail("no such setting, at this argument", i);
    if (take > 1000) fail("the take is too large", take);
    alarm(120);
    topic = arguments[3];
    int server = dial(atoi(arguments[2])), fills = !strcmp(arguments[1], "fill");
    if (fills) create_topic(server);
    while (!find_leaders(server)) usleep(100000);
    find_topic_id(server);
    while (link_count < workers) connect_client(-1);
    if (fills) fill(); else if (!strcmp(arguments[1], "wake")) wake(); else work();
}
