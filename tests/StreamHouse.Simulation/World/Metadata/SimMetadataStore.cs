using System.Collections.Concurrent;
using System.Reflection;
using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Mutations;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Simulation.World.Metadata;

/// <summary>
/// One process's connection to the real SQL store, including all its faults. The store commits or refuses at a single moment of virtual time. The
/// caller may learn the result later, or never.
/// </summary>
#pragma warning disable CA1852 // The runtime derives the proxy from this class.
internal class SimMetadataStore : DispatchProxy
#pragma warning restore CA1852
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly ConcurrentDictionary<Type, Caller> CallersByResult = new();

    private readonly Task<Exception> _failed = new TaskCompletionSource<Exception>().Task;
    private readonly Dictionary<Guid, TimeSpan> _checkpointStarts = [];
    private SimDatabase _database = null!;
    private SimProcess _process = null!;
    private bool _embedded;
    private TimeSpan _lastOffsetCommit;

    private delegate Task Caller(SimMetadataStore store, MethodInfo method, object?[] arguments);

    /// <param name="database">The store.</param>
    /// <param name="process">The process that owns the connection.</param>
    /// <param name="embedded">Whether the store runs in the process, as SQLite does in a unified server. Calls then die with it.</param>
    public static IMetadataStore Connect(SimDatabase database, SimProcess process, bool embedded = false)
    {
        IMetadataStore store = Create<IMetadataStore, SimMetadataStore>();
        var proxy = (SimMetadataStore)store;
        proxy._database = database;
        proxy._process = process;
        proxy._embedded = embedded;
        return store;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        switch (targetMethod!.Name, args)
        {
            case ($"get_{nameof(IMetadataStore.Failed)}", _):
                return _failed;
            case (nameof(IMetadataStore.BeginCheckpointAsync), [Guid hold, _]):
                _checkpointStarts[hold] = _process.Kernel.Now;
                break;
            case (nameof(IMetadataStore.CompleteCheckpointAsync), [Guid hold, CheckpointInfo checkpoint, ..]):
                _database.CheckpointStarts[checkpoint.Name] = _checkpointStarts[hold];
                break;
        }
        return targetMethod.ReturnType == typeof(Task)
            ? CallWithoutResultAsync(targetMethod, args!)
            : CallersByResult.GetOrAdd(targetMethod.ReturnType, CreateCaller)(this, targetMethod, args!);
    }

    private static Caller CreateCaller(Type task) => typeof(SimMetadataStore)
        .GetMethod(nameof(CallWithResultAsync), BindingFlags.NonPublic | BindingFlags.Instance)!
        .MakeGenericMethod(task.GenericTypeArguments)
        .CreateDelegate<Caller>();

    /// <summary>Returns what the checks need of a call.</summary>
    private static object? ArgumentOf(string name, object?[] arguments) => (name, arguments) switch
    {
        (nameof(IMetadataStore.CommitOffsetsAsync), [var group, var offsets, ..]) => (group, offsets),
        (nameof(IMetadataStore.RegisterSessionAsync), [Session session, var timeToLive, _]) => (session.Incarnation, timeToLive),
        (nameof(IMetadataStore.RenewSessionAsync), [var incarnation, var timeToLive, ..]) => (incarnation, timeToLive),
        (nameof(IMetadataStore.CloseSessionAsync) or nameof(IMetadataStore.DeleteTopicAsync) or nameof(IMetadataStore.DiscardAsync), _)
            or (_, [BalancePlan or ObjectCommit or MoveCommit or MergeCommit or CompactionCommit, _]) => arguments[0],
        _ => null,
    };

    private Task<T> CallWithResultAsync<T>(MethodInfo method, object?[] arguments) =>
        CallAsync(method.Name, arguments, store => (Task<T>)RunAsync(store, method, arguments));

    private async Task CallWithoutResultAsync(MethodInfo method, object?[] arguments) => await CallAsync(method.Name, arguments, async store =>
    {
        await RunAsync(store, method, arguments);
        return true;
    });

    private Task RunAsync(IMetadataStore store, MethodInfo method, object?[] arguments)
    {
        if (method.Name == nameof(IMetadataStore.ReadChangesAsync) && arguments is [long version, CancellationToken ct])
        {
            return _database.StuckViews.Contains(_process.Name)
                ? Task.FromResult(new ClusterChanges(version, HasExpiredSessions: false))
                : _database.SharedChanges?.ReadAsync(store, version) ?? store.ReadChangesAsync(version, ct);
        }
        MutatedMetadata mutated = _database.Mutated;
        object?[] passed = [.. arguments.Select(argument => argument is CoordinatorLease lease ? mutated.Required(lease) : argument)];
        return Mutate(mutated, method.Name, arguments)
            ?? (Task)method.Invoke(store, BindingFlags.DoNotWrapExceptions, binder: null, passed, culture: null)!;
    }

    /// <summary>Runs a call that can have a planted bug. Returns null for all others.</summary>
    private static Task? Mutate(MutatedMetadata mutated, string name, object?[] given) => name switch
    {
        nameof(IMetadataStore.ListMembersAsync) => mutated.ListMembersAsync((Func<string, bool>?)given[1]),
        nameof(IMetadataStore.RenewSessionAsync) => mutated.RenewAsync((Guid)given[0]!, (TimeSpan)given[1]!, (SessionReport)given[2]!),
        nameof(IMetadataStore.EndExpiredSessionsAsync) => mutated.EndExpiredAsync((Guid)given[0]!, (TimeSpan)given[1]!),
        nameof(IMetadataStore.TakeLeasesAsync) => mutated.TakeAsync((Guid)given[0]!, (IReadOnlyCollection<HeldLease>)given[1]!),
        nameof(IMetadataStore.TakeQuorumLeasesAsync) => mutated.TakeAsLeaderAsync((Guid)given[0]!, (IReadOnlyList<LeaderClaim>)given[1]!),
        nameof(IMetadataStore.CommitAsync) => mutated.CommitAsync((ObjectCommit)given[0]!),
        nameof(IMetadataStore.CutAsync) => mutated.CutAsync((long)given[0]!, (NodeLogTails)given[1]!),
        nameof(IMetadataStore.CommitCompactionAsync) => mutated.CompactAsync((CompactionCommit)given[0]!),
        nameof(IMetadataStore.FindProducerStatesAsync) => mutated.FindProducersAsync((IReadOnlyCollection<TopicPartition>)given[0]!),
        nameof(IMetadataStore.PruneAsync) => mutated.PruneAsync((int)given[0]!),
        nameof(IMetadataStore.FinishTakeOverAsync) => mutated.FinishTakeOverAsync((Guid)given[0]!, (long)given[1]!),
        nameof(IMetadataStore.ChangeTopicConfigAsync) => mutated.ChangeConfigAsync((TopicId)given[0]!, (Func<TopicConfig, TopicConfig>)given[1]!),
        nameof(IMetadataStore.DeleteTopicAsync) => mutated.DeleteAsync((TopicId)given[0]!),
        _ => null,
    };

    private Task<T> CallAsync<T>(string name, object?[] arguments, Func<IMetadataStore, Task<T>> run)
    {
        CancellationToken ct = arguments.OfType<CancellationToken>().Single();
        if (ct.IsCancellationRequested)
        {
            return Task.FromCanceled<T>(ct);
        }
        _database.Calling?.Invoke(_process, name);
        MetadataFaults faults = _database.Faults;
        TimeSpan pause = faults.PausedUntil - _process.Kernel.Now;
        TimeSpan there = _database.Random.Duration(faults.Latency.First, faults.Latency.Last) + (pause > TimeSpan.Zero ? pause : TimeSpan.Zero);
        if (name is nameof(IMetadataStore.CommitOffsetsAsync) or nameof(IMetadataStore.StageOffsetsAsync))
        {
            // The store gives one guarantee for concurrent calls: the commits of a group take effect in call order.
            there = TimeSpan.FromTicks(Math.Max(there.Ticks, (_lastOffsetCommit - _process.Kernel.Now).Ticks + 1));
            _lastOffsetCommit = _process.Kernel.Now + there;
        }
        bool isCutOff = !_embedded && _database.CutOff.GetValueOrDefault(_process.Name) > _process.Kernel.Now;
        bool before = _database.Random.Chance(faults.FailsBefore) || isCutOff;
        bool lost = _database.Random.Chance(faults.LosesReply);
        if (_database.Links.TryGetValue(_process.Name, out BrokenLink link))
        {
            (before, lost) = (link != BrokenLink.LosesResponses, true);
            return WorldCall.RunAsync(_process, there, Act, link == BrokenLink.Refuses ? there : CallTimeout, _embedded, ct);
        }
        return WorldCall.RunAsync(_process, there, Act, there / 4, _embedded, ct);

        T Act()
        {
            if (before)
            {
                throw new MetadataUnavailableException("The simulated metadata store did nothing.");
            }
            T result = _database.Run(_process, name, run, ArgumentOf(name, arguments));
            return lost ? throw new MetadataUnavailableException("The simulated answer of the metadata store was lost.") : result;
        }
    }
}
