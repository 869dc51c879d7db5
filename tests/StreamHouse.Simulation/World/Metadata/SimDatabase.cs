using StreamHouse.Broker.Metadata;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Mutations;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Simulation.World.Metadata;

/// <summary>The real SQL metadata store on an in-memory database. Each transaction happens at a single moment of virtual time.</summary>
internal sealed class SimDatabase(SimKernel kernel, SqlMetadataStore store, MutatedMetadata mutated, SimRandom random) : IAsyncDisposable
{
    public SimRandom Random => random;

    /// <summary>Contains the rule that is broken on purpose.</summary>
    public MutatedMetadata Mutated => mutated;

    /// <summary>Current behaviour.</summary>
    public MetadataFaults Faults { get; set; } = new();

    /// <summary>For each process name, the time until which none of its calls arrive.</summary>
    public Dictionary<string, TimeSpan> CutOff { get; } = [];

    /// <summary>The names of the processes whose reads of changes find none, as if these reads were slow.</summary>
    public HashSet<string> StuckViews { get; } = [];

    /// <summary>The broken links, by the name of their process.</summary>
    public Dictionary<string, BrokenLink> Links { get; } = [];

    /// <summary>The store itself without faults, for checks.</summary>
    public IMetadataStore Store => Replacement?.Invoke() ?? store;

    /// <summary>Returns the metadata of a Raft cluster, for checks. This database then stays empty.</summary>
    public Func<IMetadataStore>? Replacement { get; set; }

    /// <summary>The store's tables, for checks.</summary>
    public ISqlExecutor Executor => store.Executor;

    /// <summary>When each checkpoint began, by its name. Its own time is later, and may come from a wrong clock.</summary>
    public Dictionary<string, TimeSpan> CheckpointStarts { get; } = [];

    /// <summary>Answers the reads of changes in large runs. Null lets the store answer each.</summary>
    public SharedChanges? SharedChanges { get; set; }

    /// <summary>Called for each call that a process sends.</summary>
    public Action<SimProcess, string>? Calling { get; set; }

    /// <summary>Called after each transaction that took effect.</summary>
    public Action<SimTransaction>? Committed { get; set; }

    public static async Task<SimDatabase> OpenAsync(SimKernel kernel, SimRandom random)
    {
        SqlMetadataStore store = await SqlMetadataStore.OpenInMemoryAsync(kernel.World.Clock, CancellationToken.None);
        return new SimDatabase(kernel, store, new MutatedMetadata(store), random);
    }

    /// <summary>Runs a transaction now.</summary>
    public T Run<T>(SimProcess caller, string name, Func<IMetadataStore, Task<T>> run, object? argument)
    {
        Task<T> done = run(Store);
        if (!done.IsCompleted)
        {
            throw new InvalidOperationException($"{name} did not complete at once.");
        }
        T result = done.GetAwaiter().GetResult();
        kernel.Trace.Add("metadata", $"{name} of {caller.Name}");
        try
        {
            Committed?.Invoke(new SimTransaction(caller, name, argument, result));
        }
        catch (InvariantException e)
        {
            // Fail the run instead of the call: the caller must not mistake this for a failing store.
            kernel.Fail(e);
        }
        return result;
    }

    public ValueTask DisposeAsync() => store.DisposeAsync();
}

/// <summary>A transaction that took effect.</summary>
/// <param name="Caller">The calling process.</param>
/// <param name="Name">The method.</param>
/// <param name="Argument">Its argument, if a check needs it.</param>
/// <param name="Result">The store's result, which the caller may never receive.</param>
internal readonly record struct SimTransaction(SimProcess Caller, string Name, object? Argument, object? Result);
