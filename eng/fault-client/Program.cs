// Drives the .NET client. tests/StreamHouse.IntegrationTests/Clusters/faults/drivers.py describes the arguments and the lines.

using System.Text;
using StreamHouse.Client;

const int Partitions = 6;
string name = args[1];
Task stopping = Task.Run(Console.ReadLine);
await using StreamHouseClient client = new(new StreamHouseClientOptions
{
    Addresses = [.. args[0].Split(',').Select(host => $"http://{host}:50051")],
    Login = new() { User = "admin", Password = Environment.GetEnvironmentVariable("PASSWORD") ?? "" },
    AllowClearTextLogin = true,
});

// The first error of any task ends the process.
await foreach (Task ended in Task.WhenEach(WriteAsync(), TransactAsync(), ReadAsync("idempotent"), ReadAsync("transactional")))
{
    await ended;
}

async Task WriteAsync()
{
    await using Producer producer = client.CreateProducer(new() { Linger = TimeSpan.Zero });
    List<Task> pending = [];
    for (int number = 0; !stopping.IsCompleted; number++)
    {
        pending.RemoveAll(send => send.IsCompletedSuccessfully);
        pending.Add(ReportAsync("idempotent", number, async n => (await SendAsync(producer, "idempotent", n, n % Partitions)).Offset));
        await Task.Delay(100);
    }
    await Task.WhenAll(pending);
    Say("idempotent ended 0");
}

async Task TransactAsync()
{
    int number = 0;
    while (true)
    {
        // A new producer ends the open transaction of its predecessor.
        await using Producer producer = client.CreateProducer(
            new() { Linger = TimeSpan.Zero, TransactionalId = name, TransactionTimeout = TimeSpan.FromMinutes(15) });
        await producer.InitTransactionsAsync();
        if (stopping.IsCompleted)
        {
            Say("transactional ended 0");
            return;
        }
        while (!stopping.IsCompleted && await ReportAsync("transactional", number++, n => TransactOnceAsync(producer, n)))
        {
            await Task.Delay(1000);
        }
    }
}

async Task<long> TransactOnceAsync(Producer producer, int number)
{
    await using ProducerTransaction transaction = await producer.BeginTransactionAsync();
    await Task.WhenAll(Enumerable.Range(0, Partitions).Select(partition => SendAsync(producer, "transactional", number, partition)));
    await (number % 4 == 3 ? transaction.AbortAsync() : transaction.CommitAsync());
    return -1;
}

async Task ReadAsync(string kind)
{
    await using Consumer consumer = client.CreateConsumer();
    consumer.Assign($"{name}-{kind}", ConsumerStart.Earliest);
    await foreach (ConsumedRecord record in consumer)
    {
        Say($"{kind} read {Encoding.UTF8.GetString(record.Value!.Value.Span)} {record.Partition} {record.Offset}");
    }
}

Task<RecordMetadata> SendAsync(Producer producer, string kind, int number, int partition) =>
    producer.SendAsync($"{name}-{kind}", default, Encoding.UTF8.GetBytes($"{number}"), partition: partition).AsTask();

static async Task<bool> ReportAsync(string kind, int number, Func<int, Task<long>> call)
{
    Say($"{kind} began {number}");
    try
    {
        Say($"{kind} done {number} {await call(number)}");
        return true;
    }
    catch (StreamHouseException e)
    {
        Say($"{kind} failed {number} {e.Code}: {e.Message.ReplaceLineEndings(" ")}");
        return false;
    }
}

static void Say(string line) => Console.WriteLine(line);
