using System.Globalization;
using AppendsByReference;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;

// Prints one line "name value" for each figure. bench/zones.sh makes the table.
if (args is not [string database, string seconds, string round])
{
    Console.Error.WriteLine("Usage: AppendsByReference DATABASE_URL SECONDS ROUND. The database must be a scratch one. See ./bench.sh --only zones.");
    return 2;
}
int seed = int.Parse(round, CultureInfo.InvariantCulture);
Workload[] workloads = [new("small", 3, 12, 1000, 300), new("wide", 3, 1000, 16_000, 600), new("many", 9, 100, 16_000, 600)];
await using SqlMetadataStore store = await SqlMetadataStore.OpenPostgresAsync(
    new PostgresOptions { Url = database }, NullLogger<SqlMetadataStore>.Instance, CancellationToken.None);

// One task runs at a time, so the prototype needs no locks.
TaskFactory oneAtATime = new(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);
await RunAsync(workloads[0], byReference: true, duration: 1);
foreach (Workload workload in workloads)
{
    foreach (bool byReference in new[] { seed % 2 == 0, seed % 2 != 0 })
    {
        foreach ((string name, double value) in await RunAsync(workload, byReference, int.Parse(seconds, CultureInfo.InvariantCulture)))
        {
            Console.WriteLine(FormattableString.Invariant($"{workload.Name}_{(byReference ? "reference" : "forward")}_{name} {value:F4}"));
        }
    }
}
return 0;

Task<Dictionary<string, double>> RunAsync(Workload workload, bool byReference, int duration) =>
    oneAtATime.StartNew(() => new Trial(store, workload, byReference, seed).RunAsync(duration)).Unwrap();
