using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Mirroring.Following;

/// <summary>
/// Fetches from one broker of a source, over one connection, with one response in memory. Each follower is checked on that connection before its
/// first fetch. The fetcher ends when the connection fails, or when it has no followers.
/// </summary>
internal sealed class SourceFetcher<T>(LinkReader<T> reader, IRemoteLog remote, int brokerId, FollowerCheck<T> check, LinkServices services)
    where T : Follower
{
    private const int FetchBytesMax = 15 << 20;
    private const int PartitionBytesMin = 1 << 20;
    private static readonly TimeSpan FetchWait = TimeSpan.FromMilliseconds(500);

    // A source that answers at once without records must not keep a core busy.
    private static readonly TimeSpan EmptyFetchMin = TimeSpan.FromMilliseconds(10);

    private readonly List<T> _members = [];

    /// <summary>Finds a partition's leader in a description, or says why it has none.</summary>
    public static RemoteLeader? FindLeader(ILookup<string, RemoteTopic> topics, T follower, out string? problem)
    {
        RemotePartition partition = follower.Source;
        RemoteTopic? topic = topics[partition.Topic].FirstOrDefault();
        problem = topic is null ? $"The source does not describe '{partition.Topic}'."
            : topic.Problem
                ?? (partition.Partition >= topic.Leaders.Count
                    ? $"'{topic.Name}' has only {topic.Leaders.Count} partitions at the source. {follower.CureOfShrunkSource}".TrimEnd()
                : topic.Leaders[partition.Partition].Broker < 0 ? "The partition has no leader at the source."
                : null);
        return problem is null ? topic!.Leaders[partition.Partition] : null;
    }

    /// <summary>Never fails.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        try
        {
            using IRemoteBroker broker = await remote.ConnectAsync(brokerId, ct);
            while (true)
            {
                List<T> newcomers = reader.TakeInbox(brokerId, isEnding: _members.Count == 0);
                if (_members.Count + newcomers.Count == 0)
                {
                    break;
                }
                _members.InsertRange(0, newcomers);
                if (newcomers.Count > 0)
                {
                    await AdmitAsync(broker, newcomers, ct);
                }
                foreach (T leaving in _members.FindAll(static f => !f.IsChecked || !f.IsWanted))
                {
                    _members.Remove(leaving);
                    reader.Add(leaving, hasFailed: leaving.IsWanted);
                }
                if (_members.Count > 0)
                {
                    await FetchAsync(broker, ct);
                }
            }
        }
        catch (Exception e)
        {
            _members.AddRange(reader.TakeInbox(brokerId, isEnding: true, hasFailed: true));
            _members.ForEach(follower => reader.Return(follower, e.Message));
            if (e is not LinkException && !ct.IsCancellationRequested)
            {
                services.Loops.Report(BackgroundLoop.Links, e);
            }
        }
    }

    private static void Refuse(T follower, string problem)
    {
        follower.Stall(MirroringState.Waiting, problem);
        follower.IsChecked = false;
    }

    private async Task AdmitAsync(IRemoteBroker broker, List<T> newcomers, CancellationToken ct)
    {
        RemoteCluster cluster = await broker.DescribeAsync([.. newcomers.Select(f => f.Source.Topic).Distinct()], ct);
        ILookup<string, RemoteTopic> topics = cluster.Topics.ToLookup(t => t.Name);
        List<T> led = [];
        foreach (T follower in newcomers)
        {
            if (FindLeader(topics, follower, out string? problem) is { } leader && leader.Broker == brokerId)
            {
                follower.Target = new RemoteRead(follower.Source, topics[follower.Source.Topic].First().Id, leader.Epoch, 0);
                led.Add(follower);
            }
            else
            {
                Refuse(follower, problem ?? "The partition's leader has moved at the source.");
            }
        }
        await (led.Count == 0 ? Task.CompletedTask : check(remote, broker, cluster, led, ct));
    }

    private async Task FetchAsync(IRemoteBroker broker, CancellationToken ct)
    {
        (List<T> asked, List<RemoteRead> reads, TimeSpan wait) = Plan();
        if (asked.Count == 0)
        {
            await Task.Delay(wait, services.Clock, ct);
            return;
        }
        long began = services.Clock.GetTimestamp();
        List<T> outOfRange = [];
        bool hasMoved = false;
        using (RemoteFetch fetch = await broker.FetchAsync(reads, FetchBytesMax, wait, services.Buffers, ct))
        {
            Invariant.Check(fetch.Partitions.Count == asked.Count, "A fetch has one result for each partition.", services.Loops.Latch);
            long receivedAt = services.Clock.GetTimestamp();
            for (int i = 0; i < asked.Count; i++)
            {
                if (fetch.Partitions[i].Error == RemoteError.OutOfRange)
                {
                    outOfRange.Add(asked[i]);
                }
                else
                {
                    await TakeAsync(asked[i], fetch.Partitions[i], receivedAt, ct);
                    hasMoved |= asked[i].Position != reads[i].Offset;
                }
            }
        }
        await (outOfRange.Count == 0 ? Task.CompletedTask : ExplainRangesAsync(broker, outOfRange, ct));
        if (!hasMoved && services.Clock.GetElapsedTime(began) < EmptyFetchMin)
        {
            await Task.Delay(EmptyFetchMin, services.Clock, ct);
        }
    }

    // Only the first partition with records gets a batch that exceeds its limit. So the order turns with each fetch.
    private (List<T> Asked, List<RemoteRead> Reads, TimeSpan Wait) Plan()
    {
        (List<T> asked, List<RemoteRead> reads, TimeSpan wait) = ([], [], FetchWait);
        int share = Math.Max(PartitionBytesMin, FetchBytesMax / _members.Count);
        foreach (T follower in _members)
        {
            Invariant.Check(
                follower.Target.Partition == follower.Source, "A fetcher fetches only for followers that it has admitted.", services.Loops.Latch);
            ByteRate? rate = follower.Rate;
            if (rate?.Delay is { Ticks: > 0 } delay)
            {
                wait = TimeSpan.FromTicks(Math.Clamp(delay.Ticks, EmptyFetchMin.Ticks, wait.Ticks));
                continue;
            }
            asked.Add(follower);
            reads.Add(follower.Target with { Offset = follower.Position, BytesMax = Math.Min(share, rate?.FetchBytesMax ?? share) });
        }
        if (asked.Count > 0)
        {
            _members.Remove(asked[0]);
            _members.Add(asked[0]);
        }
        return (asked, reads, wait);
    }

    private async Task TakeAsync(T follower, RemoteBatches fetched, long receivedAt, CancellationToken ct)
    {
        if (fetched.Error != RemoteError.None || fetched.HighWatermark < 0)
        {
            Refuse(follower, fetched.Problem ?? "The source names no high watermark.");
            return;
        }
        int bytes = fetched.Batches?.Length ?? 0;
        reader.CountReceived(bytes);
        follower.Rate?.Count(bytes);
        try
        {
            bool isTaken = follower.IsWanted && await follower.TakeAsync(fetched, receivedAt, ct);
            (follower.IsChecked, follower.Failures) = (follower.IsChecked && isTaken, isTaken ? 0 : follower.Failures);
        }
        catch (BrokerException e) when (e.Code is BrokerErrorCode.BatchTooLarge or BrokerErrorCode.InvalidRecord or BrokerErrorCode.CorruptBatch)
        {
            follower.Stall(MirroringState.Failed, e.Message);
        }
        catch (Exception e) when (e is BrokerException or IOException)
        {
            Refuse(follower, e.Message);
        }
    }

    private async Task ExplainRangesAsync(IRemoteBroker broker, List<T> followers, CancellationToken ct)
    {
        List<RemoteRead> reads = followers.ConvertAll(f => f.Target);
        IReadOnlyList<RemoteOffset> starts = await broker.FindOffsetsAsync(reads, isEarliest: true, ct);
        IReadOnlyList<RemoteOffset> ends = await broker.FindOffsetsAsync(reads, isEarliest: false, ct);
        long receivedAt = services.Clock.GetTimestamp();
        for (int i = 0; i < followers.Count; i++)
        {
            long position = followers[i].Position;
            string? problem = starts[i].Problem ?? ends[i].Problem
                ?? (starts[i].Offset < 0 || ends[i].Offset < starts[i].Offset || (position >= starts[i].Offset && position <= ends[i].Offset)
                    ? $"The source refuses offset {position}, but says that its log has {starts[i].Offset} to {ends[i].Offset}."
                    : null);
            try
            {
                await (problem is null ? followers[i].OnOutOfRangeAsync(starts[i].Offset, ends[i].Offset, receivedAt, ct) : Task.CompletedTask);
            }
            catch (Exception e) when (e is BrokerException or IOException)
            {
                problem = e.Message;
            }
            if (problem is not null)
            {
                Refuse(followers[i], problem);
            }
        }
    }
}
