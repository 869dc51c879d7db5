/* Loads a broker with librdkafka. Prints one JSON line with the records, or transactions, a second:
 *   load produce TOPIC COUNT SIZE PARTITIONS SETTINGS...    records go to the partitions in turn, as they do with random keys
 *   load waiting TOPIC COUNT SIZE PRODUCERS SETTINGS...     each producer waits for every record
 *   load transact TOPIC COUNT SIZE PARTITIONS SETTINGS...   each transaction has one record for each partition
 *   load consume TOPIC COUNT SIZE PARTITIONS SETTINGS...    reads COUNT records from the start, and checks their size
 *   load create TOPIC 1 1 PARTITIONS SETTINGS...            creates the topic
 * SETTINGS are librdkafka's, as KEY=VALUE. The time begins when the client is connected. */
#include "rdkafka.h"
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define TEXT_BYTES (1 << 20)
#define TIMEOUT_MS 60000
#define PRIME 1000381

typedef struct {
    rd_kafka_t *handle;
    rd_kafka_topic_t *topic;
    long sent, done;
    pthread_t thread;
} client_t;

static const char *name;
static char **settings, *text;
static long count, size, width;

static double seconds(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec * 1e-9;
}

static void check(int ok, const char *why)
{
    if (!ok) {
        fprintf(stderr, "load: %s\n", why);
        exit(1);
    }
}

static void check_code(rd_kafka_resp_err_t code) { check(!code, rd_kafka_err2str(code)); }

static void check_error(rd_kafka_error_t *error) { check(!error, rd_kafka_error_string(error)); }

/* Words of a small vocabulary, which compress about as well as JSON. */
static void write_text(void)
{
    char words[64][16];
    for (size_t i = 0; i < sizeof words; i++)
        words[i / 16][i % 16] = (char)('a' + rand() % 26);
    text = malloc((size_t)(TEXT_BYTES + size + 16));
    for (long at = 0; at < TEXT_BYTES + size; at += 16)
        memcpy(text + at, words[rand() % 64], 16);
}

static void on_record(rd_kafka_message_t *record, void *client)
{
    check_code(record->err);
    check(record->len == (size_t)size, "a record has the wrong size");
    ((client_t *)client)->done++;
}

static void on_delivery(rd_kafka_t *handle, const rd_kafka_message_t *record, void *client)
{
    (void)handle;
    check_code(record->err);
    ((client_t *)client)->done++;
}

static void configure(client_t *client, rd_kafka_type_t type)
{
    char why[256], key[128];
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    for (char **setting = settings; *setting; setting++) {
        check(sscanf(*setting, "%127[^=]", key) == 1 && strchr(*setting, '='), "a setting must be KEY=VALUE");
        check(rd_kafka_conf_set(conf, key, strchr(*setting, '=') + 1, why, sizeof why) == RD_KAFKA_CONF_OK, why);
    }
    rd_kafka_conf_set_opaque(conf, client);
    if (type == RD_KAFKA_PRODUCER)
        rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
    check((client->handle = rd_kafka_new(type, conf, why, sizeof why)) != NULL, why);
}

static double create(client_t *client)
{
    configure(client, RD_KAFKA_PRODUCER);
    rd_kafka_queue_t *queue = rd_kafka_queue_new(client->handle);
    rd_kafka_NewTopic_t *topic = rd_kafka_NewTopic_new(name, (int)width, -1, NULL, 0);
    double began = seconds();
    rd_kafka_CreateTopics(client->handle, &topic, 1, NULL, queue);
    rd_kafka_event_t *answer = rd_kafka_queue_poll(queue, TIMEOUT_MS);
    check(answer != NULL, "the broker did not create the topic in time");
    check_code(rd_kafka_event_error(answer));
    size_t results;
    check_code(rd_kafka_topic_result_error(rd_kafka_CreateTopics_result_topics(rd_kafka_event_CreateTopics_result(answer), &results)[0]));
    return began;
}

static void start(client_t *client, rd_kafka_type_t type)
{
    configure(client, type);
    client->topic = rd_kafka_topic_new(client->handle, name, NULL);
    const struct rd_kafka_metadata *metadata;
    check_code(rd_kafka_metadata(client->handle, 0, client->topic, &metadata, TIMEOUT_MS));
    rd_kafka_metadata_destroy(metadata);
}

static void send_one(client_t *client, long partition)
{
    while (rd_kafka_produce(client->topic, (int)partition, 0, text + client->sent * size % TEXT_BYTES, (size_t)size, NULL, 0, NULL)) {
        if (rd_kafka_last_error() != RD_KAFKA_RESP_ERR__QUEUE_FULL)
            check_code(rd_kafka_last_error());
        rd_kafka_poll(client->handle, 100);
    }
    client->sent++;
}

static void await_all(client_t *client)
{
    while (client->done < client->sent)
        rd_kafka_poll(client->handle, 100);
}

static void start_producer(client_t *client)
{
    start(client, RD_KAFKA_PRODUCER);
    send_one(client, 0);
    await_all(client);
}

static double produce(client_t *client)
{
    start_producer(client);
    double began = seconds();
    while (client->sent < count) {
        send_one(client, client->sent % width);
        if (client->sent % 1000 == 0)
            rd_kafka_poll(client->handle, 0);
    }
    await_all(client);
    return began;
}

static void *wait_for_each(void *client)
{
    for (long i = 0; i < count / width; i++) {
        send_one(client, 0);
        await_all(client);
    }
    return NULL;
}

static double waiting(client_t *clients)
{
    for (long i = 0; i < width; i++)
        start_producer(clients + i);
    double began = seconds();
    for (long i = 0; i < width; i++)
        check(!pthread_create(&clients[i].thread, NULL, wait_for_each, clients + i), "cannot start a thread");
    for (long i = 0; i < width; i++)
        pthread_join(clients[i].thread, NULL);
    return began;
}

static double transact(client_t *client)
{
    start(client, RD_KAFKA_PRODUCER);
    check_error(rd_kafka_init_transactions(client->handle, TIMEOUT_MS));
    double began = 0;
    for (long i = -1; i < count; i++) {
        began = i == 0 ? seconds() : began;
        check_error(rd_kafka_begin_transaction(client->handle));
        for (long partition = 0; partition < width; partition++)
            send_one(client, partition);
        check_error(rd_kafka_commit_transaction(client->handle, TIMEOUT_MS));
    }
    return began;
}

static double consume(client_t *client)
{
    start(client, RD_KAFKA_CONSUMER);
    rd_kafka_queue_t *queue = rd_kafka_queue_new(client->handle);
    double began = seconds();
    /* Not in the order of their numbers, because a client may keep its partitions in a hash table. */
    for (long i = 0; i < width; i++)
        check(!rd_kafka_consume_start_queue(client->topic, (int)(i * PRIME % width), 0, queue), "cannot consume");
    while (client->done < count)
        rd_kafka_consume_callback_queue(queue, 100, on_record, client);
    return began;
}

int main(int argc, char **argv)
{
    const char *usage = "usage: load produce|waiting|transact|consume|create TOPIC COUNT SIZE WIDTH KEY=VALUE...";
    check(argc > 6, usage);
    name = argv[2], count = atol(argv[3]), size = atol(argv[4]), width = atol(argv[5]), settings = argv + 6;
    double (*run)(client_t *) = !strcmp(argv[1], "produce") ? produce : !strcmp(argv[1], "waiting") ? waiting
        : !strcmp(argv[1], "transact") ? transact : !strcmp(argv[1], "consume") ? consume : !strcmp(argv[1], "create") ? create : NULL;
    check(run && count > 0 && size > 0 && width > 0, usage);
    write_text();
    double began = run(calloc((size_t)width, sizeof(client_t)));
    printf("{\"perSecond\": %.1f}\n", (double)count / (seconds() - began));
    fflush(stdout);
    /* The clients' threads still run, so the libraries must not clean up. */
    _Exit(0);
}
