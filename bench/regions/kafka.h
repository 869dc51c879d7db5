/* What loop.c and probe.c share. */
#include <librdkafka/rdkafka.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static double seconds(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return (double)now.tv_sec + (double)now.tv_nsec * 1e-9;
}

static void die(const char *doing, const char *why)
{
    fprintf(stderr, "Cannot %s: %s\n", doing, why);
    exit(1);
}

/* A record's opaque is the consumed record that owns its bytes, or null. */
static void on_delivery(rd_kafka_t *client, const rd_kafka_message_t *record, void *opaque)
{
    (void)client;
    (void)opaque;
    if (record->err)
        die("produce", rd_kafka_err2str(record->err));
    if (record->_private)
        rd_kafka_message_destroy(record->_private);
}

/* The settings are pairs of a name and a value, and end with null. */
static rd_kafka_t *start(rd_kafka_type_t type, const char *address, const char *const *settings)
{
    char why[256];
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    rd_kafka_conf_set(conf, "bootstrap.servers", address, NULL, 0);
    rd_kafka_conf_set(conf, "socket.nagle.disable", "true", NULL, 0);
    for (; *settings; settings += 2)
        if (rd_kafka_conf_set(conf, settings[0], settings[1], why, sizeof why) != RD_KAFKA_CONF_OK)
            die("configure", why);
    if (type == RD_KAFKA_PRODUCER)
        rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
    rd_kafka_t *client = rd_kafka_new(type, conf, why, sizeof why);
    if (!client)
        die("start", why);
    return client;
}

/* Asks for the topic's leaders at once. Otherwise the first records can wait a second for them. */
static rd_kafka_topic_t *open_topic(rd_kafka_t *client, const char *name, int *partitions)
{
    const struct rd_kafka_metadata *metadata;
    rd_kafka_topic_t *topic = rd_kafka_topic_new(client, name, NULL);
    if (rd_kafka_metadata(client, 0, topic, &metadata, 30000) || metadata->topics[0].err)
        die("describe", name);
    *partitions = metadata->topics[0].partition_cnt;
    rd_kafka_metadata_destroy(metadata);
    return topic;
}

/* Returns one queue with all partitions of a topic, from their start. The limits are high, because a full queue pauses the fetches for a second. */
static rd_kafka_queue_t *consume_all(const char *address, const char *name)
{
    const char *settings[] = {"check.crcs", "true", "queued.min.messages", "10000000", "queued.max.messages.kbytes", "2097151",
        "max.partition.fetch.bytes", "4000000", NULL};
    int partitions;
    rd_kafka_t *client = start(RD_KAFKA_CONSUMER, address, settings);
    rd_kafka_topic_t *topic = open_topic(client, name, &partitions);
    rd_kafka_queue_t *queue = rd_kafka_queue_new(client);
    for (int partition = 0; partition < partitions; partition++)
        if (rd_kafka_consume_start_queue(topic, partition, 0, queue))
            die("consume", name);
    return queue;
}

static rd_kafka_topic_t *produce_to(const char *address, const char *name, const char *linger_ms, rd_kafka_t **client)
{
    const char *settings[] = {"enable.idempotence", "true", "linger.ms", linger_ms, "queue.buffering.max.messages", "10000000", NULL};
    int partitions;
    *client = start(RD_KAFKA_PRODUCER, address, settings);
    return open_topic(*client, name, &partitions);
}
