using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Queues;
using StreamHouse.Hosting.Applying.Reading;
using StreamHouse.Hosting.Applying.Remembering;
using StreamHouse.Registry.Access;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Hosting.Applying.Plans;

/// <summary>The difference between a file and a server, for one caller. Nothing changes until <see cref="MakeAsync"/>.</summary>
internal sealed class Plan(IBroker broker, RegistryParts registry, Caller caller, FileMemory memory, CancellationToken ct)
{
    private RegistryPreview? _schemas;
    private IReadOnlyList<MirrorInfo>? _mirrors;
    private IReadOnlyList<QueueStatus>? _queues;

    public IBroker Broker => broker;

    public Caller Caller => caller;

    public CancellationToken Cancellation => ct;

    public CheckedBroker Checked => new(broker, caller);

    public RegistryParts Registry => registry;

    public FileMemory Memory => memory;

    public bool Prunes { get; init; }

    /// <summary>Whether something is not pruned because the file has never declared it.</summary>
    public bool SparesUndeclared { get; private set; }

    /// <summary>The entries to plan. Null for all.</summary>
    public IReadOnlySet<Entry>? Only { get; init; }

    public List<Change> Changes { get; } = [];

    public List<Problem> Problems { get; } = [];

    public List<Problem> Warnings { get; } = [];

    /// <summary>The topics and mirrors that the file declares.</summary>
    public HashSet<string> DeclaredTopics { get; } = [];

    /// <summary>The declared topics that opt in to dead letters.</summary>
    public HashSet<string> DeadLetterTopics { get; } = [];

    /// <summary>Tests for the names of the mirrors that new patterns can create.</summary>
    public List<Func<string, bool>> NewPatterns { get; } = [];

    /// <summary>The topics that the file's queues need.</summary>
    public HashSet<string> UsedTopics { get; } = [];

    /// <summary>The queues that the file declares or prunes.</summary>
    public HashSet<(string Topic, string Group)> PlannedQueues { get; } = [];

    /// <summary>Reads what other servers have just changed.</summary>
    public async Task RefreshAsync()
    {
        await broker.ReadTopicsAsync().WaitAsync(ct);
        await caller.Access.Rules.ReadAsync(ct);
    }

    /// <summary>Returns the registry as it is after the changes so far.</summary>
    public async Task<RegistryPreview> ReadSchemasAsync() => _schemas ??= new(registry, await registry.Keeper.ReadAsync().WaitAsync(ct), caller, ct);

    /// <summary>Returns all mirrors, also those that the caller may not see.</summary>
    public async Task<IReadOnlyList<MirrorInfo>> ReadMirrorsAsync() =>
        _mirrors ??= broker.Mirrors is { } mirrors ? (await mirrors.DescribeAsync(topic: null, ct)).Mirrors : [];

    /// <summary>Returns the queues that are not planned, also those that the caller may not see.</summary>
    public async Task<IEnumerable<QueueStatus>> ReadOtherQueuesAsync()
    {
        _queues ??= await broker.Queues.ListAsync(null, null, ct);
        return _queues.Where(queue => !PlannedQueues.Contains((queue.Topic.Name, queue.Group)));
    }

    /// <summary>Whether to prune something that the file does not list. It must have declared it before, and no other file may still do so.</summary>
    /// <param name="place">The place of a warning.</param>
    /// <param name="claim">The thing.</param>
    /// <param name="what">The thing for people, such as <c>topic 'orders'</c>.</param>
    public bool MayPrune(Place place, string claim, string what) => Prunes && IsDropped(place, claim, what);

    /// <summary>Like <see cref="MayPrune"/>, but also for a plan that does not prune.</summary>
    public bool IsDropped(Place place, string claim, string what)
    {
        if (!memory.Owns(claim))
        {
            SparesUndeclared = true;
            return false;
        }
        if (memory.FindOtherFile(claim) is { } other)
        {
            Warn(place, $"The {what} stays, because the file '{other}' declares it too.");
            return false;
        }
        return true;
    }

    /// <summary>Whether the caller may read a part of an export. If not, a warning names that part.</summary>
    public bool MayExport(Right right, string name, string what)
    {
        bool mayRead = caller.May(right, name);
        if (!mayRead)
        {
            Warn(default, $"The {what} are left out, because you may not read them.");
        }
        return mayRead;
    }

    public void Warn(Place place, string message) => Warnings.Add(new Problem(place, BrokerErrorCode.None, message));

    public void Refuse(Place place, string message) => Problems.Add(new Problem(place, BrokerErrorCode.InvalidRequest, message));

    /// <summary>Runs a step. Returns false if the server refuses it, and notes that as a problem.</summary>
    public async Task<bool> TryAsync(Place place, Func<Place, Task> step)
    {
        ct.ThrowIfCancellationRequested();
        try
        {
            await step(place);
            return true;
        }
        catch (Exception e) when (e is BrokerException or IOException)
        {
            Problems.Add(new Problem(place, (e as BrokerException)?.Code ?? BrokerErrorCode.StorageFailed, e.Message));
            return false;
        }
    }

    public Task<bool> MakeAsync(Change change) => TryAsync(change.Place, async _ =>
    {
        await change.MakeAsync();
        memory.Forget(change.Pruned);
    });
}
