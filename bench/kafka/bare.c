/* The least that a server must do for kload, if it syncs a log and then writes objects. It checks nothing, and has no offsets or metadata.
 *   bare FOLDER WRITERS
 * Each writer syncs the requests that wait, so two of them overlap their frames. Fetches get copies of the last batch from memory.
 * For each byte of them beyond a tail, it also reads one of its objects from the disk, and adds it up in place of a checksum.
 * It serves one kload with one producer at a time, and needs direct I/O. It prints its port, and runs until it is killed. */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum { MIB = 1 << 20, PAGE = 4096, HUGE_PAGE = 2 * MIB, LOG_BYTES = 64 * MIB, OBJECT_BYTES = 32 * MIB };
enum { SLOTS = 8, REQUEST_BYTES_MAX = 2 * MIB, PARTITIONS_MAX = 6, ACKNOWLEDGEMENT_BYTES = 18 };
enum { TAIL_BLOCKS = 48, AHEAD_BLOCKS = 24 };
enum { PRODUCE = 0, FETCH = 1, METADATA = 3, CREATE_TOPICS = 19 };

/* Where a request's body begins, after the client id "kload". */
enum { BODY = 15 };

typedef struct {
    uint8_t *bytes;
    long length;
    int is_synced;
} slot_t;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t has_requests = PTHREAD_COND_INITIALIZER, has_logged = PTHREAD_COND_INITIALIZER;
static pthread_cond_t has_read = PTHREAD_COND_INITIALIZER, has_summed = PTHREAD_COND_INITIALIZER;
static slot_t slots[SLOTS];
static long received, taken, answered, position, logged, blocks_sent, blocks_read, blocks_summed;
static volatile uint64_t total;
static int log_file, producer, port, partitions;
static uint8_t *response, *blocks;

static void check(int ok, const char *doing)
{
    if (!ok) {
        perror(doing);
        exit(1);
    }
}

static uint8_t *allocate(size_t bytes)
{
    uint8_t *memory = aligned_alloc(HUGE_PAGE, bytes);
    madvise(memory, bytes, MADV_HUGEPAGE);
    return memset(memory, 'b', bytes);
}

static long get(const uint8_t *at, int bytes)
{
    long value = 0;
    while (bytes--)
        value = value << 8 | *at++;
    return value;
}

static uint8_t *put(uint8_t *at, int bytes, long value)
{
    while (bytes--)
        *at++ = bytes < 8 ? value >> 8 * bytes : 0;
    return at;
}

static const uint8_t *after_text(const uint8_t *at) { return at + 2 + get(at, 2); }

static void start(void *(*work)(void *), long argument)
{
    pthread_t thread;
    check(pthread_create(&thread, NULL, work, (void *)argument) == 0, "start a thread");
}

static void acknowledge(long first, long end, long bytes)
{
    uint8_t answers[SLOTS * ACKNOWLEDGEMENT_BYTES], *out = answers;
    pthread_mutex_lock(&lock);
    for (long i = first; i < end; i++)
        slots[i % SLOTS].is_synced = 1;
    for (; answered < taken && slots[answered % SLOTS].is_synced; answered++) {
        slots[answered % SLOTS].is_synced = 0;
        out = put(put(out, 4, ACKNOWLEDGEMENT_BYTES - 4), ACKNOWLEDGEMENT_BYTES - 4, 0);
    }
    if ((logged + bytes) / MIB > logged / MIB)
        pthread_cond_signal(&has_logged);
    logged += bytes;
    pthread_mutex_unlock(&lock);
    if (out > answers)
        send(producer, answers, out - answers, MSG_NOSIGNAL);
}

static void *write_log(void *unused)
{
    uint8_t *frame = allocate(SLOTS * REQUEST_BYTES_MAX);
    for (;;) {
        pthread_mutex_lock(&lock);
        while (taken == received)
            pthread_cond_wait(&has_requests, &lock);
        long first = taken, end = received, bytes = 0;
        for (; taken < end; taken++)
            bytes += slots[taken % SLOTS].length;
        long padded = (bytes + PAGE - 1) / PAGE * PAGE;
        long at = position + padded > LOG_BYTES ? 0 : position;
        position = at + padded;
        pthread_mutex_unlock(&lock);

        uint8_t *out = frame;
        for (long i = first; i < end; i++)
            out = mempcpy(out, slots[i % SLOTS].bytes, slots[i % SLOTS].length);
        check(pwrite(log_file, frame, padded, at) == padded && fdatasync(log_file) == 0, "write the log");
        acknowledge(first, end, bytes);
    }
    return unused;
}

/* Writes as many bytes as the log has taken, without copying them. */
static void *write_objects(void *unused)
{
    uint8_t *step = allocate(HUGE_PAGE);
    for (long written = 0;;) {
        char name[32];
        sprintf(name, "%ld", written);
        int file = open(name, O_CREAT | O_WRONLY | O_DIRECT, 0600);
        check(file >= 0 && fallocate(file, 0, 0, OBJECT_BYTES) == 0, "create an object");
        for (long end = written + OBJECT_BYTES; written < end; written += MIB) {
            pthread_mutex_lock(&lock);
            while (logged < written + MIB)
                pthread_cond_wait(&has_logged, &lock);
            pthread_mutex_unlock(&lock);
            check(write(file, step, MIB) == MIB, "write an object");
        }
        check(fdatasync(file) == 0 && close(file) == 0, "sync an object");
    }
    return unused;
}

static void *read_objects(void *unused)
{
    for (long at = 0;;) {
        char name[32];
        sprintf(name, "%ld", at);
        int file = open(name, O_RDONLY | O_DIRECT);
        check(file >= 0, "open an object");
        for (long end = at + OBJECT_BYTES; at < end; at += MIB) {
            check(read(file, blocks + blocks_read % AHEAD_BLOCKS * MIB, MIB) == MIB, "read an object");
            pthread_mutex_lock(&lock);
            blocks_read++;
            pthread_cond_signal(&has_read);
            while (blocks_read - blocks_summed == AHEAD_BLOCKS || blocks_read >= logged / MIB - TAIL_BLOCKS)
                pthread_cond_wait(&has_summed, &lock);
            pthread_mutex_unlock(&lock);
        }
        close(file);
    }
    return unused;
}

/* Runs while the client checks the last response. One word of each cache line counts. */
static void sum_next_blocks(void)
{
    if (blocks_sent == 0)
        start(read_objects, 0);
    blocks_sent += partitions;
    pthread_mutex_lock(&lock);
    for (; blocks_summed < blocks_sent && blocks_summed < logged / MIB - TAIL_BLOCKS; blocks_summed++) {
        while (blocks_read == blocks_summed)
            pthread_cond_wait(&has_read, &lock);
        pthread_mutex_unlock(&lock);
        const uint64_t *words = (uint64_t *)(blocks + blocks_summed % AHEAD_BLOCKS * MIB);
        uint64_t sum = 0;
        for (size_t i = 0; i < MIB / sizeof *words; i += 8)
            sum += words[i];
        total += sum;
        pthread_mutex_lock(&lock);
    }
    pthread_mutex_unlock(&lock);
    pthread_cond_signal(&has_summed);
}

/* Only a connection's first fetch copies the batches. The others change their offsets. */
static uint8_t *answer_fetch(const uint8_t *request, uint8_t *out, int is_first)
{
    const uint8_t *batch = after_text(slots[(received - 1) % SLOTS].bytes + BODY + 12) + 12;
    const uint8_t *asked = after_text(request + BODY + 21) + 4;
    long bytes = 12 + get(batch + 8, 4), records = get(batch + 57, 4), copies = MIB / bytes;
    out = put(put(out, 10, 0), 4, partitions);
    for (int p = 0; p < partitions; p++, asked += 24) {
        out = put(out, 4, get(asked, 4));
        out = put(put(out, 30, 0), 4, copies * bytes);
        for (long copy = 0; copy < copies; copy++, out += bytes) {
            if (is_first)
                memcpy(out, batch, bytes);
            put(out, 8, get(asked + 4, 8) + copy * records);
        }
    }
    return out;
}

/* Broker 0 leads all partitions. */
static uint8_t *answer_metadata(uint8_t *out)
{
    out = put(put(out, 4, 0), 4, 1);
    out = put(put(out, 6, 0), 4, port);
    out = put(put(out, 17, 0), 4, partitions);
    for (int p = 0; p < partitions; p++)
        out = put(put(out, 6, p), 12, 0);
    return out;
}

static void answer(int link, const uint8_t *request, int is_first)
{
    long key = get(request, 2);
    if (key == CREATE_TOPICS) {
        partitions = get(after_text(request + BODY + 4), 4);
        check(partitions <= PARTITIONS_MAX, "too many partitions");
    }
    uint8_t *out = put(response + 4, 4, 0);
    out = key == FETCH ? answer_fetch(request, out, is_first) : key == METADATA ? answer_metadata(out) : put(out, 16, 0);
    put(response, 4, out - response - 4);
    send(link, response, out - response, MSG_NOSIGNAL);
    if (key == FETCH)
        sum_next_blocks();
}

static void *serve(void *argument)
{
    int link = (long)argument, yes = 1;
    setsockopt(link, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    uint8_t length[4];
    for (int is_first = 1; recv(link, length, 4, MSG_WAITALL) == 4; is_first = 0) {
        slot_t *slot = &slots[received % SLOTS];
        slot->length = get(length, 4);
        check(slot->length <= REQUEST_BYTES_MAX && recv(link, slot->bytes, slot->length, MSG_WAITALL) == slot->length, "read a request");
        if (get(slot->bytes, 2) != PRODUCE) {
            answer(link, slot->bytes, is_first);
            continue;
        }
        pthread_mutex_lock(&lock);
        producer = link;
        received++;
        pthread_mutex_unlock(&lock);
        pthread_cond_signal(&has_requests);
    }
    close(link);
    return NULL;
}

int main(int argc, char **argv)
{
    if (argc != 3) {
        fprintf(stderr, "usage: bare FOLDER WRITERS\n");
        return 2;
    }
    check(chdir(argv[1]) == 0, argv[1]);
    response = allocate(PARTITIONS_MAX * MIB + HUGE_PAGE);
    blocks = allocate(AHEAD_BLOCKS * MIB);
    for (int i = 0; i < SLOTS; i++)
        slots[i].bytes = allocate(REQUEST_BYTES_MAX);

    /* The server too writes over old blocks. */
    log_file = open("log", O_CREAT | O_WRONLY | O_DIRECT, 0600);
    for (long at = 0; at < LOG_BYTES; at += MIB)
        check(write(log_file, response, MIB) == MIB, "fill the log");
    check(fsync(log_file) == 0, "sync the log");
    for (int i = 0; i < atoi(argv[2]); i++)
        start(write_log, 0);
    start(write_objects, 0);

    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t length = sizeof address;
    int listening = socket(AF_INET, SOCK_STREAM, 0);
    check(!bind(listening, (void *)&address, length) && !listen(listening, 8) && !getsockname(listening, (void *)&address, &length), "listen");
    port = ntohs(address.sin_port);
    printf("%d\n", port);
    fflush(stdout);
    for (;;)
        start(serve, accept(listening, NULL, NULL));
}
