/* Fills and empties a work queue of JetStream or a quorum queue of RabbitMQ, on 127.0.0.1.
 *   cc -O2 -o queues queues.c -lnats -lrabbitmq -lpthread
 *   queues nats|rabbit PORT RECORDS                creates the queue anew, and fills it
 *   queues nats|rabbit PORT RECORDS WORKERS TAKE   acknowledges that many records, and prints one JSON line */
#include <amqp_tcp_socket.h>
#include <nats/nats.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define REQUIRE(holds) do { if (!(holds)) { fprintf(stderr, "queues: line %d failed\n", __LINE__); _exit(1); } } while (0)
#define TEXT amqp_cstring_bytes

static int port, records, take;
static char value[100];
static atomic_int done;
static pthread_barrier_t connected;
static _Atomic double start;

static double now(void) { struct timespec t; clock_gettime(CLOCK_MONOTONIC, &t); return t.tv_sec + t.tv_nsec / 1e9; }
static void await_others(void) { start = now(); pthread_barrier_wait(&connected); }

static void count_one(void)
{
    if (++done != records) return;
    dprintf(1, "{\"recordsPerSecond\": %.0f}\n", records / (now() - start));
    _exit(0);
}

static jsCtx *open_nats(void)
{
    char url[40];
    natsOptions *options; natsConnection *connection; jsCtx *js;
    sprintf(url, "nats://127.0.0.1:%d", port);
    REQUIRE(!natsOptions_Create(&options) && !natsOptions_SetURL(options, url) && !natsConnection_Connect(&connection, options));
    REQUIRE(!natsConnection_JetStream(&js, connection, NULL));
    return js;
}

static void fill_nats(void)
{
    jsCtx *js = open_nats();
    jsStreamConfig stream; jsConsumerConfig consumer;
    js_DeleteStream(js, "work", NULL, NULL);
    jsStreamConfig_Init(&stream);
    stream.Name = "work"; stream.Retention = js_WorkQueuePolicy; stream.Storage = js_FileStorage;
    REQUIRE(!js_AddStream(NULL, js, &stream, NULL, NULL));
    for (int i = 1; i <= records; i++) {
        REQUIRE(!js_PublishAsync(js, "work", value, sizeof value, NULL));
        if (i % 5000 == 0 || i == records) REQUIRE(!js_PublishAsyncComplete(js, NULL));
    }
    jsConsumerConfig_Init(&consumer);
    consumer.Durable = "workers"; consumer.AckPolicy = js_AckExplicit; consumer.MaxAckPending = 12000;
    REQUIRE(!js_AddConsumer(NULL, js, "work", &consumer, NULL, NULL));
}

static void *work_nats(void *unused)
{
    natsSubscription *pulls;
    REQUIRE(!js_PullSubscribe(&pulls, open_nats(), "work", "workers", NULL, NULL, NULL));
    for (await_others();;) {
        natsMsgList list = {0};
        natsSubscription_Fetch(&list, pulls, take, 500, NULL);
        for (int i = 0; i < list.Count; i++) { REQUIRE(!natsMsg_Ack(list.Msgs[i], NULL)); count_one(); }
        natsMsgList_Destroy(&list);
    }
    return unused;
}

static amqp_connection_state_t open_rabbit(void)
{
    amqp_connection_state_t rabbit = amqp_new_connection();
    REQUIRE(!amqp_socket_open(amqp_tcp_socket_new(rabbit), "127.0.0.1", port));
    REQUIRE(amqp_login(rabbit, "/", 0, 131072, 0, AMQP_SASL_METHOD_PLAIN, "guest", "guest").reply_type == AMQP_RESPONSE_NORMAL);
    REQUIRE(amqp_channel_open(rabbit, 1));
    return rabbit;
}

static void fill_rabbit(void)
{
    amqp_connection_state_t rabbit = open_rabbit();
    amqp_table_entry_t quorum = {TEXT("x-queue-type"), {AMQP_FIELD_KIND_UTF8, {.bytes = TEXT("quorum")}}};
    REQUIRE(amqp_queue_delete(rabbit, 1, TEXT("work"), 0, 0) && amqp_confirm_select(rabbit, 1));
    REQUIRE(amqp_queue_declare(rabbit, 1, TEXT("work"), 0, 1, 0, 0, (amqp_table_t){1, &quorum}));
    for (long i = 1, confirmed = 0; i <= records; i++) {
        REQUIRE(!amqp_basic_publish(rabbit, 1, amqp_empty_bytes, TEXT("work"), 0, 0, NULL, (amqp_bytes_t){sizeof value, value}));
        while (confirmed < (i == records ? i : i - 5000)) {
            amqp_method_t ack;
            REQUIRE(!amqp_simple_wait_method(rabbit, 1, AMQP_BASIC_ACK_METHOD, &ack));
            confirmed = ((amqp_basic_ack_t *)ack.decoded)->delivery_tag;
        }
    }
}

static void *work_rabbit(void *unused)
{
    amqp_connection_state_t rabbit = open_rabbit();
    REQUIRE(amqp_basic_qos(rabbit, 1, 0, take, 0));
    await_others();
    REQUIRE(amqp_basic_consume(rabbit, 1, TEXT("work"), amqp_empty_bytes, 0, 0, 0, amqp_empty_table));
    for (;; count_one()) {
        amqp_envelope_t message;
        REQUIRE(amqp_consume_message(rabbit, &message, NULL, 0).reply_type == AMQP_RESPONSE_NORMAL);
        if (message.delivery_tag % ((take + 1) / 2) == 0) REQUIRE(!amqp_basic_ack(rabbit, 1, message.delivery_tag, 1));
        amqp_destroy_envelope(&message);
        amqp_maybe_release_buffers(rabbit);
    }
    return unused;
}

int main(int count, char **arguments)
{
    REQUIRE(count == 4 || count == 6);
    int is_nats = !strcmp(arguments[1], "nats");
    port = atoi(arguments[2]); records = atoi(arguments[3]);
    alarm(120);
    if (count == 4) { (is_nats ? fill_nats : fill_rabbit)(); return 0; }
    int workers = atoi(arguments[4]);
    take = atoi(arguments[5]);
    pthread_barrier_init(&connected, NULL, workers);
    for (pthread_t thread; workers--;) pthread_create(&thread, NULL, is_nats ? work_nats : work_rabbit, NULL);
    pause();
}
