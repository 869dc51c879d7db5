using System.Diagnostics;
using StreamHouse.Broker.Uploads;

namespace AppendsByReference;

/// <summary>Collects batches into objects, by the server's default rules. A PUT is a delay of 60 ms (median) and 250 ms (p99).</summary>
/// <param name="random">Draws the delays.</param>
/// <param name="commit">Commits a stored object. Objects are committed in the order in which they began.</param>
internal sealed class Uploader(Random random, Func<StoredObject, Task> commit)
{
    /// <summary>The 99th percentile of the standard normal distribution.</summary>
    private const double Normal99 = 2.326;

    private readonly List<Batch> _waiting = [];
    private Task _last = Task.CompletedTask;
    private int _inFlight;

    public bool IsIdle => _waiting.Count == 0 && _inFlight == 0;

    public void Add(Batch batch) => _waiting.Add(batch);

    /// <summary>Begins an upload if one is due. No workload reaches the size at which the server would begin earlier.</summary>
    public void Poll()
    {
        if (_last.Exception is { } failure)
        {
            throw failure;
        }
        UploadOptions rules = UploadOptions.ForObject;
        if (_waiting.Count > 0
            && (_inFlight == 0 || (_inFlight < rules.InFlightMax && Stopwatch.GetElapsedTime(_waiting[0].SentAt) >= rules.FlushInterval)))
        {
            _last = UploadAsync([.. _waiting.OrderBy(b => b.Partition)], _last);
            _waiting.Clear();
        }
    }

    private async Task UploadAsync(Batch[] batches, Task earlier)
    {
        _inFlight++;
        byte[] bytes = new byte[batches.Sum(b => b.Bytes.Length)];
        int position = 0;
        foreach (Batch batch in batches)
        {
            batch.Position = position;
            batch.Bytes.CopyTo(bytes, position);
            position += batch.Bytes.Length;
        }
        double normal = Math.Sqrt(-2 * Math.Log(1 - random.NextDouble())) * Math.Cos(Math.Tau * random.NextDouble());
        await Task.Delay(TimeSpan.FromMilliseconds(60 * Math.Pow(250.0 / 60, normal / Normal99)));
        await earlier;
        await commit(new StoredObject(Guid.NewGuid(), bytes, batches));
        _inFlight--;
    }
}
