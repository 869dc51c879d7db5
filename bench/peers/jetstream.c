/* Publishes to a JetStream stream with file storage and prints one JSON line:
 *   jetstream URL RECORDS BYTES ONE_BY_ONE [REPLICAS [PID...]]
 * It first publishes RECORDS records asynchronously, with up to 8192 in flight, then ONE_BY_ONE records, waiting for each acknowledgement.
 * With the PIDs of the servers n1, n2 and so on, it then kills the stream's leader, and measures the time until the next acknowledgement. */
#include <nats/nats.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define STREAM "BENCH"
#define SUBJECT "bench.records"

static double seconds(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec * 1e-9;
}

static void check(natsStatus status, const char *doing)
{
    if (status != NATS_OK) {
        fprintf(stderr, "jetstream: %s: %s\n", doing, natsStatus_GetText(status));
        exit(1);
    }
}

static int ascending(const void *left, const void *right)
{
    double a = *(const double *)left, b = *(const double *)right;
    return (a > b) - (a < b);
}

static double fail_over(jsCtx *js, char **pids, int count)
{
    jsStreamInfo *info;
    jsPubOptions patience;
    check(js_GetStreamInfo(&info, js, STREAM, NULL, NULL), "find the leader");
    int leader = info->Cluster && info->Cluster->Leader ? atoi(info->Cluster->Leader + 1) : 0;
    check(leader >= 1 && leader <= count && atoi(pids[leader - 1]) > 1 ? NATS_OK : NATS_NOT_FOUND, "find the leader");
    jsStreamInfo_Destroy(info);
    jsPubOptions_Init(&patience);
    patience.MaxWait = 100;
    double killed = seconds();
    kill(atoi(pids[leader - 1]), SIGKILL);
    do {
        nats_Sleep(5);
        check(seconds() - killed < 60 ? NATS_OK : NATS_TIMEOUT, "wait for a new leader");
    } while (js_Publish(NULL, js, SUBJECT, "v", 1, &patience, NULL) != NATS_OK);
    return (seconds() - killed) * 1e3;
}

int main(int argc, char **argv)
{
    if (argc < 5) {
        fprintf(stderr, "usage: jetstream URL RECORDS BYTES ONE_BY_ONE [REPLICAS [PID...]]\n");
        return 2;
    }
    long records = atol(argv[2]), one_by_one = atol(argv[4]);
    int bytes = atoi(argv[3]);
    natsConnection *connection;
    jsCtx *js;
    jsOptions options;
    jsStreamConfig stream;
    jsErrCode code;
    const char *subjects[] = {SUBJECT};

    check(natsConnection_ConnectTo(&connection, argv[1]), "connect");
    jsOptions_Init(&options);
    options.PublishAsync.MaxPending = 8192;
    options.PublishAsync.StallWait = 60000; /* Three replicas can keep a full window waiting beyond the default of 200 ms. */
    check(natsConnection_JetStream(&js, connection, &options), "open JetStream");
    jsStreamConfig_Init(&stream);
    stream.Name = STREAM;
    stream.Subjects = subjects;
    stream.SubjectsLen = 1;
    stream.Storage = js_FileStorage;
    stream.Replicas = argc > 5 ? atoi(argv[5]) : 1;
    (void)js_DeleteStream(js, STREAM, NULL, NULL);
    check(js_AddStream(NULL, js, &stream, NULL, &code), "add the stream");

    char *value = malloc((size_t)bytes);
    memset(value, 'v', (size_t)bytes);
    double start = seconds();
    for (long i = 0; i < records; i++)
        check(js_PublishAsync(js, SUBJECT, value, bytes, NULL), "publish");
    check(js_PublishAsyncComplete(js, NULL), "wait for acknowledgements");
    double rate = (double)records / (seconds() - start);

    double *latency = calloc((size_t)one_by_one, sizeof *latency);
    for (long i = 0; i < one_by_one; i++) {
        double sent = seconds();
        check(js_Publish(NULL, js, SUBJECT, value, bytes, NULL, &code), "publish one");
        latency[i] = (seconds() - sent) * 1e3;
    }
    qsort(latency, (size_t)one_by_one, sizeof *latency, ascending);
    printf("{\"recordsPerSecond\": %.0f, \"p50\": %.3f, \"p99\": %.3f", rate, latency[one_by_one / 2], latency[one_by_one * 99 / 100]);
    if (argc > 6)
        printf(", \"resumed\": %.0f", fail_over(js, argv + 6, argc - 6));
    puts("}");
    free(latency);
    free(value);
    jsCtx_Destroy(js);
    natsConnection_Destroy(connection);
    return 0;
}
