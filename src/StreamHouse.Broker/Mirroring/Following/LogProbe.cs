using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Reading;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Following;

/// <summary>Takes fingerprints of led partitions, and looks for fingerprints there and at sources. Thread-safe.</summary>
internal sealed class LogProbe(TieredReader tiered, AbortedFinder aborted, BufferPool buffers, int decompressedBytesMax, TimeProvider clock)
{
    private const int ProbeBytes = 256 << 10;
    private const int FetchBytesMax = 15 << 20;
    private static readonly TimeSpan FetchWait = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan FollowerWait = TimeSpan.FromSeconds(3);

    public int DecompressedBytesMax => decompressedBytesMax;

    public FailureLatch Latch => buffers.Latch;

    /// <summary>Reads a led partition from its tail or its objects. The caller must release the result.</summary>
    public Task<PartitionFetch> ReadAsync(PartitionWriter writer, long offset, int bytes, CancellationToken ct) =>
        ObjectRounds.ReadOneAsync(tiered, writer, new FetchPartition(writer.Partition, offset, bytes), clock, ct);

    /// <summary>Finds the last committed record of a led partition without open transactions, or else its gap. Null if it has neither.</summary>
    /// <exception cref="BrokerException">The partition cannot be read.</exception>
    public Task<Fingerprint?> FindLastAsync(PartitionWriter writer, CancellationToken ct) =>
        FindLastAsync(writer.Describe(), writer.Config, (from, look) => LookAsync(writer, from, look, ct));

    /// <summary>Does the same wherever the partition's leader is.</summary>
    /// <exception cref="BrokerException">The partition cannot be read up to its end.</exception>
    public Task<Fingerprint?> FindLastAsync(IPartitions partitions, PartitionStatus log, TopicConfig config, CancellationToken ct) => FindLastAsync(
        log,
        config,
        async (from, look) =>
        {
            FetchRequest request = new([new FetchPartition(log.Partition, from, ProbeBytes)], 1, ProbeBytes, FollowerWait)
            {
                ReadsAsFollower = true,
                Isolation = IsolationLevel.ReadCommitted,
            };
            using FetchResult read = await partitions.FetchAsync(request, ct);
            return read.Partitions[0] is { Error: BrokerErrorCode.None } fetch && fetch.LastStableOffset < log.HighWatermark
                ? throw new BrokerException(BrokerErrorCode.TimedOut, "This server does not see the last records yet.")
                : Look(read.Partitions[0], look);
        });

    /// <summary>Looks for a record that was once durable in a led partition.</summary>
    /// <exception cref="BrokerException">The partition cannot be read.</exception>
    public async Task<Likeness> CompareAsync(PartitionWriter writer, Fingerprint print, CancellationToken ct) =>
        print.Offset >= writer.Describe().LogEndOffset ? Likeness.Shorter
        : print.Offset < writer.Describe().LogStartOffset ? Likeness.Removed
        : await LookAsync(writer, print.Offset, (batches, _) => print.Compare(batches, decompressedBytesMax), ct);

    /// <summary>Looks for a record in the source of each follower. A follower without an answer is told why it waits.</summary>
    public async Task<Likeness[]> CompareAsync(IRemoteBroker broker, IReadOnlyList<(Follower Follower, Fingerprint Print)> asked, CancellationToken ct)
    {
        (Likeness[] found, string?[] problems) = await AskAsync(broker, [.. asked.Select(a => (a.Follower.Target, a.Print))], ct);
        foreach (int i in Enumerable.Range(0, asked.Count).Where(i => found[i] == Likeness.Unanswered))
        {
            asked[i].Follower.Stall(
                MirroringState.Waiting, problems[i] ?? $"The source does not show offset {asked[i].Print.FirstOffset}, which it has shown before.");
        }
        return found;
    }

    /// <summary>Looks for a record in each of some partitions of a source. A problem says why the source has refused.</summary>
    public async Task<(Likeness[] Found, string?[] Problems)> AskAsync(
        IRemoteBroker broker, IReadOnlyList<(RemoteRead Target, Fingerprint Print)> asked, CancellationToken ct)
    {
        Invariant.Check(asked.All(static one => one.Print.FirstOffset >= 0), "A fingerprint lies within a log.", Latch);
        var found = new Likeness[asked.Count];
        string?[] problems = new string?[asked.Count];
        long[] from = [.. asked.Select(static one => one.Print.FirstOffset)];
        List<int> open = [.. Enumerable.Range(0, asked.Count)], outside = [];
        SortedSet<(int Asked, long FirstOffset)> aborts = [];

        // Only the first partition with records gets a batch that exceeds its limit. So the others are asked again.
        for (bool hasMoved = true; open.Count > 0 && hasMoved;)
        {
            long[] before = [.. from];
            using RemoteFetch fetch = await broker.FetchAsync(open.ConvertAll(ReadOf), FetchBytesMax, FetchWait, buffers, ct);
            foreach ((int i, RemoteBatches answer) in open.Zip(fetch.Partitions))
            {
                problems[i] = answer.Error == RemoteError.None ? null : answer.Problem ?? "The source refuses the read.";
                aborts.UnionWith(answer.Aborted.Where(abort => abort.FirstOffset < asked[i].Print.Offset).Select(abort => (i, abort.FirstOffset)));
                outside.AddRange(answer.Error == RemoteError.OutOfRange ? [i] : []);
                found[i] = problems[i] is not null ? Likeness.Unanswered
                    : answer.Batches is { Length: > 0 } batches ? asked[i].Print.Compare(answer, batches.Span, ref from[i], decompressedBytesMax)
                    : answer.HighWatermark >= 0 && answer.HighWatermark <= asked[i].Print.FirstOffset ? Likeness.Shorter
                    : Likeness.Unanswered;
            }
            hasMoved = open.RemoveAll(i => found[i] != Likeness.Unanswered || problems[i] is not null) > 0 || !before.SequenceEqual(from);
        }
        IReadOnlyList<RemoteOffset> starts = outside.Count == 0 ? [] : await broker.FindOffsetsAsync(outside.ConvertAll(ReadOf), isEarliest: true, ct);
        foreach ((int i, RemoteOffset start) in outside.Zip(starts).Where(pair => pair.Second is { Problem: null, Offset: >= 0 }))
        {
            found[i] = start.Offset > asked[i].Print.FirstOffset ? Likeness.Removed : Likeness.Shorter;

            // The source may have trimmed the record, but not the gap after it.
            if (found[i] == Likeness.Removed && asked[i].Print.GapFrom(start.Offset) is { } gap)
            {
                (Likeness[] rest, string?[] refusals) = await AskAsync(broker, [(asked[i].Target, gap)], ct);
                (found[i], problems[i]) = (rest[0] is Likeness.Other or Likeness.Unanswered ? rest[0] : Likeness.Removed, refusals[0]);
            }
        }
        foreach ((int i, long firstOffset) in aborts.Where(abort => found[abort.Asked] == Likeness.Same))
        {
            (found[i], problems[i]) = await CompareAbortAsync(broker, asked[i].Target, asked[i].Print, firstOffset, ct);
        }
        return (found, problems);

        RemoteRead ReadOf(int i) => asked[i].Target with { Offset = from[i], BytesMax = ProbeBytes };
    }

    // A transaction can begin before the last record, and end after it. The source has aborted it, so this log must not show it.
    private async Task<(Likeness Found, string? Problem)> CompareAbortAsync(
        IRemoteBroker broker, RemoteRead target, Fingerprint last, long firstOffset, CancellationToken ct)
    {
        Fingerprint? first;
        try
        {
            first = last.FindEarlierAsync is { } find ? await find(firstOffset) : null;
        }
        catch (Exception e) when (e is BrokerException or IOException)
        {
            return (Likeness.Unanswered, $"The copy of offset {firstOffset} cannot be read, to compare it with the source. {e.Message}");
        }
        if (first is null)
        {
            return (Likeness.Same, null);
        }
        (Likeness[] found, string?[] problems) = await AskAsync(broker, [(target, first)], ct);
        return found[0] is Likeness.Other or Likeness.Unanswered ? (found[0], problems[0]) : (Likeness.Same, null);
    }

    private async Task<Fingerprint?> FindLastAsync(PartitionStatus log, TopicConfig config, Func<long, BatchLook<long>, Task<long>> lookAt)
    {
        // Markers and gaps may follow the record. In a compacted log, a gap can be a tombstone that the source still has.
        long gapEnd = config.CleanupPolicy.HasFlag(CleanupPolicy.Compact) ? 0 : log.HighWatermark;
        Fingerprint? last = await new LastRecordSearch((log.LogStartOffset, log.HighWatermark), gapEnd, decompressedBytesMax, lookAt).RunAsync();
        Invariant.Check(last is null || last.Offset < log.HighWatermark, "A fingerprint is of a visible record.", Latch);
        return last is null ? null : last with { FindEarlierAsync = FindAtAsync };

        Task<Fingerprint?> FindAtAsync(long offset) =>
            new LastRecordSearch((Math.Max(offset, log.LogStartOffset), offset + 1), gapEnd: 0, decompressedBytesMax, lookAt).RunAsync();
    }

    private async Task<T> LookAsync<T>(PartitionWriter writer, long offset, BatchLook<T> look, CancellationToken ct)
    {
        PartitionFetch fetch = await ReadAsync(writer, offset, ProbeBytes, ct);
        try
        {
            fetch = fetch.Bytes > 0 ? await aborted.CompleteAsync(writer, offset, fetch, ct) : fetch;
        }
        catch
        {
            fetch.Release();
            throw;
        }
        using FetchResult read = new([fetch]);
        return Look(fetch, look);
    }

    private static T Look<T>(PartitionFetch fetch, BatchLook<T> look)
    {
        if (fetch.Error != BrokerErrorCode.None)
        {
            throw new BrokerException(fetch.Error, fetch.Message ?? "The partition cannot be read.");
        }
        if (fetch.Bytes == 0)
        {
            return look([], []);
        }
        using FetchedBytes bytes = new(fetch);
        return look(bytes.Memory.Span, fetch.Aborted);
    }
}
