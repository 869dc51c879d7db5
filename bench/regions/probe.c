/* Writes 100-byte records to partition 0 at a steady rate, and measures the time until the consumers of all other clusters have each of them.
 *   probe RATE SECONDS WRITERS ADDRESS TOPIC [ADDRESS TOPIC]...
 * The first WRITERS clusters take the writes in turn. With one writer, only the others have consumers. Prints p50 and p99 in ms.
 * A write also counts as arrived when a later write of its key has, because last-writer-wins may never store it. The first second is not measured. */
#include "kafka.h"
#include <pthread.h>
#include <string.h>

#define CLUSTERS_MAX 4
#define KEYS 10000

typedef struct {
    rd_kafka_queue_t *queue;
    pthread_t thread;
    double *arrived;
} reader_t;

static long count;

static int ascending(const void *left, const void *right)
{
    double a = *(const double *)left, b = *(const double *)right;
    return (a > b) - (a < b);
}

static rd_kafka_message_t *next_record(reader_t *reader)
{
    rd_kafka_message_t *record = rd_kafka_consume_queue(reader->queue, 60000);
    if (!record || record->err)
        die("consume", record ? rd_kafka_message_errstr(record) : "a record has not arrived");
    return record;
}

static void *follow(void *argument)
{
    reader_t *reader = argument;
    for (long missing = count; missing > 0;) {
        rd_kafka_message_t *record = next_record(reader);
        double now = seconds(CLOCK_MONOTONIC);
        for (long n = atol(record->payload); n >= 0 && reader->arrived[n] == 0; n -= KEYS, missing--)
            reader->arrived[n] = now;
        rd_kafka_message_destroy(record);
    }
    return NULL;
}

static void send_record(rd_kafka_topic_t *topic, long n)
{
    char key[24], value[100] = {0};
    snprintf(value, sizeof value, "%ld", n);
    if (rd_kafka_produce(topic, 0, RD_KAFKA_MSG_F_COPY, value, sizeof value, key, (size_t)snprintf(key, sizeof key, "%ld", n % KEYS), NULL))
        die("produce", rd_kafka_err2str(rd_kafka_last_error()));
}

int main(int argc, char **argv)
{
    int clusters = (argc - 4) / 2;
    if (clusters < 2 || clusters > CLUSTERS_MAX || atoi(argv[3]) < 1 || atoi(argv[3]) > clusters)
        die("start", "usage: probe RATE SECONDS WRITERS ADDRESS TOPIC ADDRESS TOPIC...");
    long rate = atol(argv[1]);
    int writers = atoi(argv[3]), first_reader = writers == 1;
    count = rate * (1 + atol(argv[2]));
    rd_kafka_t *producers[CLUSTERS_MAX];
    rd_kafka_topic_t *topics[CLUSTERS_MAX];
    reader_t readers[CLUSTERS_MAX];
    for (int i = 0; i < writers; i++)
        topics[i] = produce_to(argv[4 + 2 * i], argv[5 + 2 * i], "1", &producers[i]);
    for (int i = first_reader; i < clusters; i++)
        readers[i] = (reader_t){.queue = consume_all(argv[4 + 2 * i], argv[5 + 2 * i]), .arrived = calloc((size_t)count, sizeof(double))};

    /* A first record proves that the whole way is connected. */
    send_record(topics[0], -1);
    for (int i = first_reader; i < clusters; i++) {
        rd_kafka_message_destroy(next_record(&readers[i]));
        pthread_create(&readers[i].thread, NULL, follow, &readers[i]);
    }

    double *sent = calloc((size_t)count, sizeof *sent), began = seconds(CLOCK_MONOTONIC);
    for (long n = 0; n < count; nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL)) {
        for (double now = seconds(CLOCK_MONOTONIC); n < count && (double)n < (now - began) * (double)rate; n++) {
            sent[n] = now;
            send_record(topics[n % writers], n);
        }
        for (int i = 0; i < writers; i++)
            rd_kafka_poll(producers[i], 0);
    }

    double *delays = calloc((size_t)count, sizeof *delays);
    for (int i = first_reader; i < clusters; i++) {
        pthread_join(readers[i].thread, NULL);
        for (long n = 0; n < count; n++)
            delays[n] = readers[i].arrived[n] - sent[n] > delays[n] ? readers[i].arrived[n] - sent[n] : delays[n];
    }
    long measured = count - rate;
    qsort(delays + rate, (size_t)measured, sizeof *delays, ascending);
    printf("%.2f %.2f\n", 1e3 * delays[rate + measured / 2], 1e3 * delays[rate + measured * 99 / 100]);
    return 0;
}
