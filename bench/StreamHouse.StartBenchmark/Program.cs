// Measures the start of test servers in one process, and their memory. Usage: StreamHouse.StartBenchmark [Memory | TemporaryFolder]

using System.Diagnostics;
using System.Globalization;
using StreamHouse.Testing;

const int Further = 49;
TestServerOptions options = new() { Storage = args is [var storage] ? Enum.Parse<TestStorage>(storage) : TestStorage.Memory };
List<TestServer> servers = [];
double first = await StartAsync();
long before = Resident();
List<double> further = [];
for (int i = 0; i < Further; i++)
{
    further.Add(await StartAsync());
}
double eachMib = (Resident() - before) / (double)(Further << 20);
further.Sort();
long stopping = Stopwatch.GetTimestamp();
foreach (TestServer server in servers)
{
    await server.DisposeAsync();
}
double stop = Stopwatch.GetElapsedTime(stopping).TotalMilliseconds / servers.Count;
Console.WriteLine(string.Create(
    CultureInfo.InvariantCulture, $"first {first:F0} ms, further {further[Further / 2]:F1} ms, stop {stop:F1} ms, memory {eachMib:F1} MiB each"));

async Task<double> StartAsync()
{
    long began = Stopwatch.GetTimestamp();
    servers.Add(await TestServer.StartAsync(options));
    return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
}

static long Resident()
{
    GC.Collect();
    return Environment.WorkingSet;
}
