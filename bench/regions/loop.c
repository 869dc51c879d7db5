/* The peer of a mirror: it consumes a topic with librdkafka, and produces each record to the same partition of another cluster.
 *   loop SOURCE TOPIC TARGET TOPIC LINGER_MS [RECORDS]
 * With RECORDS it ends when that many are acknowledged, and prints the seconds since it was connected, and its processor seconds. */
#include "kafka.h"

int main(int argc, char **argv)
{
    if (argc < 6)
        die("start", "usage: loop SOURCE TOPIC TARGET TOPIC LINGER_MS [RECORDS]");
    rd_kafka_t *producer;
    rd_kafka_topic_t *target = produce_to(argv[3], argv[4], argv[5], &producer);
    rd_kafka_queue_t *queue = consume_all(argv[1], argv[2]);
    double began = seconds(CLOCK_MONOTONIC);
    for (long copied = 0, wanted = argc > 6 ? atol(argv[6]) : -1; copied != wanted;) {
        rd_kafka_message_t *record = rd_kafka_consume_queue(queue, 100);
        if (record && record->err)
            die("consume", rd_kafka_message_errstr(record));
        if (record && rd_kafka_produce(target, record->partition, 0, record->payload, record->len, record->key, record->key_len, record))
            die("produce", rd_kafka_err2str(rd_kafka_last_error()));
        if (!record || ++copied % 256 == 0)
            rd_kafka_poll(producer, 0);
    }
    if (rd_kafka_flush(producer, 60000))
        die("produce", "the target does not answer");
    printf("%.4f %.4f\n", seconds(CLOCK_MONOTONIC) - began, seconds(CLOCK_PROCESS_CPUTIME_ID));
    return 0;
}
