using System.Reflection;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Engine;

/// <summary>The real metadata store, with commits that a test can make fail before or after they take effect.</summary>
// Not sealed, because the proxy derives from it.
#pragma warning disable CA1852
internal class FaultyMetadata : DispatchProxy
{
    private IMetadataStore _inner = null!;

    /// <summary>The next commits that report an unknown outcome. The value says whether the commit takes effect.</summary>
    public (int Times, bool AfterTheAct) LostReplies { get; set; }

    /// <summary>Whether the store answers no calls.</summary>
    public bool Unavailable { get; set; }

    /// <summary>Name of a method. Its next call takes effect, but the answer is lost.</summary>
    public string? LosesReplyOf { get; set; }

    /// <summary>Name of a method that returns a flag. Its calls last until they are cancelled.</summary>
    public string? HangsIn { get; set; }

    /// <summary>Called with the name of each called method. May throw.</summary>
    public Action<string>? OnCall { get; set; }

    /// <summary>Runs before each call that returns a task. The call waits for it.</summary>
    public Func<Task>? BeforeCall { get; set; }

    /// <summary>Runs once, before the next read of the manifest.</summary>
    public Func<Task>? BeforeList { get; set; }

    /// <summary>Runs once, after the next read of the manifest and before its answer.</summary>
    public Func<Task>? AfterList { get; set; }

    /// <summary>Runs before each read of a transactional id.</summary>
    public Func<Task>? BeforeTransactionRead { get; set; }

    /// <summary>Runs before each commit.</summary>
    public Func<ObjectCommit, Task>? BeforeCommit { get; set; }

    /// <summary>Whether a started read of leases ignores cancellation, like a call on a hanging thread.</summary>
    public bool LeaseReadsIgnoreCancellation { get; set; }

    /// <summary>Runs before each read of lease rows.</summary>
    public Func<Task>? BeforeLeaseRead { get; set; }

    /// <summary>Runs after each read of lease rows, before the answer.</summary>
    public Func<Task>? AfterLeaseRead { get; set; }

    /// <summary>Number of requested reads of lease rows.</summary>
    public List<IReadOnlyCollection<TopicPartition>> LeaseReads { get; } = [];

    /// <summary>A test completes this to tell the engine that the store can no longer be trusted.</summary>
    public TaskCompletionSource<Exception> Failing { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Runs after a topic was created, before the caller gets the answer.</summary>
    public Func<Task>? AfterCreate { get; set; }

    /// <summary>Runs once, after leases were taken and before the caller gets the answer.</summary>
    public Func<Task>? AfterTake { get; set; }

    /// <summary>Runs after each read of the cluster's changes, before the answer.</summary>
    public Func<Task>? AfterChanges { get; set; }

    /// <summary>Sees each transaction of the queues' committer.</summary>
    public Action<IReadOnlyList<QueueWrite>>? OnQueueWrites { get; set; }

    /// <summary>Number of requested commits.</summary>
    public List<ObjectCommit> Commits { get; } = [];

    public static FaultyMetadata Over(IMetadataStore inner)
    {
        FaultyMetadata proxy = (FaultyMetadata)(object)Create<IMetadataStore, FaultyMetadata>();
        proxy._inner = inner;
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (targetMethod!.Name == $"get_{nameof(IClusterStore.Failed)}")
        {
            return Failing.Task;
        }
        OnCall?.Invoke(targetMethod.Name);
        if (args is [IReadOnlyList<QueueWrite> writes, ..])
        {
            OnQueueWrites?.Invoke(writes);
        }
        if (Unavailable)
        {
            throw new MetadataUnavailableException("unavailable, says the test");
        }
        if (targetMethod.ReturnType.IsAssignableTo(typeof(Task)) && BeforeCall?.Invoke() is { IsCompletedSuccessfully: false } pause)
        {
            Func<object?> call = () => targetMethod.Invoke(_inner, args);
            return typeof(FaultyMetadata).GetMethod(nameof(CallAfterAsync), BindingFlags.NonPublic | BindingFlags.Static)!
                .MakeGenericMethod(targetMethod.ReturnType.GenericTypeArguments.FirstOrDefault(typeof(bool))).Invoke(null, [pause, call]);
        }
        if (targetMethod.Name == HangsIn)
        {
            return new TaskCompletionSource<bool>().Task.WaitAsync((CancellationToken)args![^1]!);
        }
        if (targetMethod.Name == nameof(IManifestStore.CommitAsync))
        {
            return CommitAsync((ObjectCommit)args![0]!, (CancellationToken)args[1]!);
        }
        if (targetMethod.Name == nameof(ILeaseStore.ReadLeasesAsync) && LosesReplyOf is null)
        {
            return ReadLeasesAsync((IReadOnlyCollection<TopicPartition>)args![0]!, (CancellationToken)args[1]!);
        }
        if (targetMethod.Name == nameof(IManifestStore.ListSegmentsAsync) && (BeforeList ?? AfterList) is not null)
        {
            return ListAsync((TopicPartition)args![0]!, (long)args[1]!, (int)args[2]!, (CancellationToken)args[3]!);
        }
        if (targetMethod.Name == nameof(ITransactionStore.FindTransactionAsync) && BeforeTransactionRead is { } finding)
        {
            return FindTransactionAsync((string)args![0]!, (string)args[1]!, finding, (CancellationToken)args[2]!);
        }
        if (targetMethod.Name == nameof(ITopicStore.CreateTopicAsync) && AfterCreate is { } created)
        {
            return CreateAsync((TopicDescription)args![0]!, created, (CancellationToken)args[1]!);
        }
        if (targetMethod.Name == nameof(ILeaseStore.TakeLeasesAsync) && AfterTake is { } taken)
        {
            AfterTake = null;
            return TakeAsync((Guid)args![0]!, (IReadOnlyCollection<HeldLease>)args[1]!, taken, (CancellationToken)args[2]!);
        }
        if (targetMethod.Name == nameof(ISessionStore.ReadChangesAsync) && AfterChanges is { } read)
        {
            return ReadChangesAsync((long)args![0]!, read, (CancellationToken)args[1]!);
        }
        try
        {
            object? answer = targetMethod.Invoke(_inner, args);
            if (targetMethod.Name == LosesReplyOf)
            {
                LosesReplyOf = null;
                return answer switch
                {
                    Task<IReadOnlyList<Lease>> leases => LoseAsync(leases),
                    Task<IReadOnlyList<TopicPartition>> released => LoseAsync(released),
                    Task<long?> logStart => LoseAsync(logStart),
                    Task<CompactionOutcome> outcome => LoseAsync(outcome),
                    Task<bool> isDone => LoseAsync(isDone),
                    Task<TopicConfig> config => LoseAsync(config),
                    Task<TopicDescription> topic => LoseAsync(topic),
                    Task<EndedSplits> ended => LoseAsync(ended),
                    _ => LoseAsync((Task)answer!),
                };
            }
            return answer;
        }
        catch (TargetInvocationException e)
        {
            throw e.InnerException!;
        }
    }

    private async Task<IReadOnlyList<Lease>> ReadLeasesAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct)
    {
        (Func<Task>? before, Func<Task>? after) = (BeforeLeaseRead, AfterLeaseRead);
        lock (LeaseReads)
        {
            LeaseReads.Add(partitions);
        }
        await (before?.Invoke() ?? Task.CompletedTask).WaitAsync(LeaseReadsIgnoreCancellation ? CancellationToken.None : ct);
        IReadOnlyList<Lease> rows = await _inner.ReadLeasesAsync(partitions, ct);
        await (after?.Invoke() ?? Task.CompletedTask).WaitAsync(ct);
        return rows;
    }

    private async Task<IReadOnlyList<SegmentRow>> ListAsync(TopicPartition partition, long from, int limit, CancellationToken ct)
    {
        (Func<Task>? before, Func<Task>? after) = (BeforeList, AfterList);
        (BeforeList, AfterList) = (null, null);
        await (before?.Invoke() ?? Task.CompletedTask);
        IReadOnlyList<SegmentRow> rows = await _inner.ListSegmentsAsync(partition, from, limit, ct);
        await (after?.Invoke() ?? Task.CompletedTask);
        return rows;
    }

    private async Task<StoredTransaction?> FindTransactionAsync(string agentGroup, string id, Func<Task> before, CancellationToken ct)
    {
        await before().WaitAsync(ct);
        return await _inner.FindTransactionAsync(agentGroup, id, ct);
    }

    private async Task<ClusterChanges> ReadChangesAsync(long since, Func<Task> read, CancellationToken ct)
    {
        ClusterChanges changes = await _inner.ReadChangesAsync(since, ct);
        await read();
        return changes;
    }

    private static async Task<T?> CallAfterAsync<T>(Task pause, Func<object?> call)
    {
        await pause;
        var answer = (Task)call()!;
        await answer;
        return answer is Task<T> result ? await result : default;
    }

    private static async Task<T> LoseAsync<T>(Task<T> act)
    {
        await act;
        throw new MetadataUnavailableException("the reply was lost, says the test");
    }

    private static async Task LoseAsync(Task act)
    {
        await act;
        throw new MetadataUnavailableException("the reply was lost, says the test");
    }

    private async Task CreateAsync(TopicDescription topic, Func<Task> created, CancellationToken ct)
    {
        await _inner.CreateTopicAsync(topic, ct);
        await created().WaitAsync(ct);
    }

    private async Task<IReadOnlyList<Lease>> TakeAsync(Guid me, IReadOnlyCollection<HeldLease> observed, Func<Task> taken, CancellationToken ct)
    {
        IReadOnlyList<Lease> leases = await _inner.TakeLeasesAsync(me, observed, ct);
        await taken().WaitAsync(ct);
        return leases;
    }

    private async Task<IReadOnlyList<SliceOutcome>> CommitAsync(ObjectCommit commit, CancellationToken ct)
    {
        lock (Commits)
        {
            Commits.Add(commit);
        }
        if (BeforeCommit is { } hook)
        {
            await hook(commit);
        }
        (int times, bool after) = LostReplies;
        if (times == 0)
        {
            return await _inner.CommitAsync(commit, ct);
        }
        LostReplies = (times - 1, after);
        if (after)
        {
            await _inner.CommitAsync(commit, ct);
        }
        throw new MetadataUnavailableException("the reply was lost, says the test");
    }
}
