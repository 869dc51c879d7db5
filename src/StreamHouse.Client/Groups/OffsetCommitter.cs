using Microsoft.Extensions.Logging;
using StreamHouse.Client.Async;
using StreamHouse.Client.Retries;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Groups;

/// <summary>Commits a member's offsets, one request at a time, so that an older commit never overtakes a newer one.</summary>
internal sealed class OffsetCommitter(
    string group, IPartitionOwner owner, MemberCalls calls, RetryOptions retry, TimeProvider clock, Random random, ILogger log)
{
    /// <summary>The longest time of a commit with its retries. It bounds how long releasing partitions and disposal take.</summary>
    public static readonly TimeSpan TimeoutMax = TimeSpan.FromSeconds(5);

    private readonly AsyncLock _turn = new();
    private volatile MemberIdentity? _member;
    private volatile bool _isJoining;

    /// <summary>The identity to commit with. Null while the consumer is not a member and cannot commit. Setting it ends a join.</summary>
    public MemberIdentity? Member
    {
        get => _member;
        set
        {
            _member = value;
            _isJoining = false;
        }
    }

    /// <summary>Notes that the member asks for a new generation. The server can be in it before the member has the answer.</summary>
    public void OnJoining() => _isJoining = true;

    /// <summary>Returns <see cref="Member"/>, or throws if there is none.</summary>
    public MemberIdentity RequireMember() => _member ?? throw new StreamHouseException(
        StreamHouseErrorCode.UnknownMember, $"The consumer is currently not a member of {group}, so it cannot commit offsets.");

    /// <summary>Commits in this interval until it is cancelled.</summary>
    public async Task RunAsync(TimeSpan interval, CancellationToken ct)
    {
        try
        {
            while (true)
            {
                await Task.Delay(interval, clock, ct).OffContext();
                await TryCommitDoneAsync(null, ct).OffContext();
            }
        }
        catch (OperationCanceledException)
        {
            // The consumer is being disposed of.
        }
    }

    /// <summary>Commits processed records. Logs failures.</summary>
    /// <param name="only">The partitions to commit; null commits all.</param>
    public async Task TryCommitDoneAsync(IReadOnlyCollection<TopicPartition>? only, CancellationToken ct)
    {
        try
        {
            await CommitAsync(doneOnly: true, only, TimeoutMax, ct).OffContext();
        }
        catch (StreamHouseException e)
        {
            // Uncommitted records are read again after the next assignment: delivery is at least once. An outage has a log line of its own.
            if (e.Code != StreamHouseErrorCode.Unavailable)
            {
                Log.CommitFailed(log, group, e.Message);
            }
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            UnexpectedErrors.Report(log, $"committing offsets of {group}", e);
        }
    }

    /// <summary>Commits the positions of partitions.</summary>
    /// <exception cref="StreamHouseException">At least one partition was not committed.</exception>
    public async Task CommitAsync(bool doneOnly, IReadOnlyCollection<TopicPartition>? only, TimeSpan timeout, CancellationToken ct)
    {
        using AsyncLock.Scope turn = await _turn.EnterScopeAsync(ct).OffContext();
        Backoff backoff = new(retry, random);
        long startedAt = clock.GetTimestamp();
        while (true)
        {
            List<OffsetToCommit> offsets = [];
            owner.Uncommitted(doneOnly, offsets);
            offsets.RemoveAll(offset => only?.Contains(offset.Partition) == false);
            if (offsets.Count == 0)
            {
                return;
            }
            MemberIdentity member = RequireMember();
            TimeSpan delay;
            try
            {
                TimeSpan remaining = timeout - clock.GetElapsedTime(startedAt);
                Note(offsets, await calls.CommitAsync(
                    member, offsets, remaining > TimeSpan.Zero ? remaining : TimeSpan.FromMilliseconds(1), ct).OffContext());
                return;
            }
            catch (StreamHouseException e) when (MayTryAgain(e, member))
            {
                delay = backoff.Next();
                if (clock.GetElapsedTime(startedAt) + delay >= timeout)
                {
                    throw;
                }
            }
            await Task.Delay(delay, clock, ct).OffContext();
        }
    }

    // The server rejects commits during a rebalance. After it, the member has a new generation and may commit again.
    private bool MayTryAgain(StreamHouseException error, MemberIdentity member) => error.IsRetriable
        || error.Code == StreamHouseErrorCode.RebalanceInProgress
        || (error.Code == StreamHouseErrorCode.IllegalGeneration && (_isJoining || (_member is { } now && now != member)));

    private static void Note(List<OffsetToCommit> offsets, CommitOffsetsResponse response)
    {
        foreach (OffsetToCommit offset in offsets)
        {
            if (!response.Errors.Any(error => error.Topic == offset.Partition.Topic && error.Partition == offset.Partition.Partition))
            {
                offset.OnCommitted(offset.Offset);
            }
        }
        if (response.Errors.Count > 0)
        {
            throw ErrorMapping.ToException(response.Errors[0]);
        }
    }
}
