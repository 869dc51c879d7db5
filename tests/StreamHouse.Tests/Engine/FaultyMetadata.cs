using System.Reflection;
using StreamHouse.Broker.Metadata;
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
            return Between(before: () => pause, after: null);
        }
        CancellationToken ct = args is [.., CancellationToken token] ? token : default;
        switch (targetMethod.Name)
        {
            case var name when name == HangsIn:
                return new TaskCompletionSource<bool>().Task.WaitAsync(ct);
            case nameof(IManifestStore.CommitAsync):
                return CommitAsync((ObjectCommit)args![0]!, ct);
            case nameof(ILeaseStore.ReadLeasesAsync) when LosesReplyOf is null:
                return ReadLeasesAsync((IReadOnlyCollection<TopicPartition>)args![0]!, ct);
            case nameof(IManifestStore.ListSegmentsAsync) when (BeforeList ?? AfterList) is not null:
                (Func<Task>? listing, Func<Task>? listed) = (BeforeList, AfterList);
                (BeforeList, AfterList) = (null, null);
                return Between(listing, listed);
            case nameof(ITransactionStore.FindTransactionAsync) when BeforeTransactionRead is { } finding:
                return Between(before: () => finding().WaitAsync(ct), after: null);
            case nameof(ITopicStore.CreateTopicAsync) when AfterCreate is { } created:
                return Between(before: null, after: () => created().WaitAsync(ct));
            case nameof(ILeaseStore.TakeLeasesAsync) when AfterTake is { } taken:
                AfterTake = null;
                return Between(before: null, after: () => taken().WaitAsync(ct));
            case nameof(ISessionStore.ReadChangesAsync) when AfterChanges is { } read:
                return Between(before: null, after: read);
            case var name when name == LosesReplyOf:
                LosesReplyOf = null;
                return Between(before: null, after: static () => throw new MetadataUnavailableException("the reply was lost, says the test"));
            default:
                return Call();
        }

        object? Call() => targetMethod.Invoke(_inner, BindingFlags.DoNotWrapExceptions, null, args, null);

        object? Between(Func<Task>? before, Func<Task>? after) =>
            typeof(FaultyMetadata).GetMethod(nameof(CallBetweenAsync), BindingFlags.NonPublic | BindingFlags.Static)!
                .MakeGenericMethod(targetMethod.ReturnType.GenericTypeArguments.FirstOrDefault(typeof(bool)))
                .Invoke(null, [before, (Func<object?>)Call, after]);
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

    private static async Task<T?> CallBetweenAsync<T>(Func<Task>? before, Func<object?> call, Func<Task>? after)
    {
        await (before?.Invoke() ?? Task.CompletedTask);
        var answer = (Task)call()!;
        await answer;
        await (after?.Invoke() ?? Task.CompletedTask);
        return answer is Task<T> result ? await result : default;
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
