using System.Net;
using StreamHouse.ApplyFiles;
using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Hosting.Applying.Plans;
using StreamHouse.Hosting.Applying.Reading;
using StreamHouse.Hosting.Applying.Remembering;
using StreamHouse.Hosting.Engines;
using StreamHouse.Services.Health;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Starting;

namespace StreamHouse.Hosting.Applying;

/// <summary>
/// Applies the file of the setting <c>Apply</c>. Only a mistake in the file stops the start. A change that the server refuses, or that can lose
/// records, is skipped with a warning. Nothing is pruned but the rights that the file has dropped.
/// </summary>
internal sealed class StartFile(string path, Declaration declaration, ILogger log) : IAsyncDisposable
{
    private static readonly TimeSpan HoldMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(30);

    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stop = new();
    private readonly HashSet<string> _loggedWarnings = [];
    private Task _running = Task.CompletedTask;
    private HashSet<string> _warned = [];

    public StartHold Hold => new("The server is applying its file.", _released.Task);

    /// <summary>The problems of the last attempt, each with its file and line.</summary>
    public IReadOnlyList<string> Skipped { get; private set; } = [];

    /// <summary>Reads and checks the file. Returns null for an empty path.</summary>
    /// <exception cref="StartupException">The file has mistakes.</exception>
    public static StartFile? Read(string path, ILogger log)
    {
        if (path.Length == 0)
        {
            return null;
        }
        try
        {
            Declaration declaration = new(ApplyFile.Load(path));
            declaration.ParseSchemas();
            string[] mistakes = [.. declaration.Mistakes.Select(mistake => Describe(path, mistake))];
            return mistakes.Length == 0 ? new StartFile(path, declaration, log)
                : throw Refuse(declaration.HasMoreMistakes ? [.. mistakes, FileMistake.ListStops("problems")] : mistakes);
        }
        catch (FileMistake e)
        {
            throw Refuse(FileMistake.Describe(path, e.Line, e.Message));
        }
    }

    /// <summary>Makes the changes that are possible now. Those that wait for other servers continue in the background.</summary>
    public async Task ApplyAsync(Engine engine, CancellationToken ct)
    {
        _running = RunAsync(engine, _stop.Token);
        await _released.Task.WaitAsync(HoldMax, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ct.ThrowIfCancellationRequested();
        if (_released.TrySetResult())
        {
            log.ApplyIsSlow(path, HoldMax.TotalSeconds);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private static StartupException Refuse(params string[] mistakes) =>
        new(ExitCode.InvalidConfiguration, $"The file to apply is invalid. {string.Join(' ', mistakes)}");

    private static string Describe(string path, Problem problem) => FileMistake.Describe(path, problem.Place.Line, problem.Message);

    // The servers of a factor may start only when this one is ready. A mirror's source may be applying its own file.
    private static bool CanPass(Problem problem) =>
        problem.Code.IsRetriable() || problem.Code is BrokerErrorCode.InvalidReplicationFactor or BrokerErrorCode.UnknownTopic;

    // A retry must not undo what an operator has changed since, so it leaves out the entries that are done.
    private static IReadOnlySet<Entry>? OpenEntriesOf(Plan plan) => plan.Problems.Exists(problem => problem.Place.Entry is null)
        ? plan.Only
        : plan.Problems.Select(problem => problem.Place.Entry!).ToHashSet();

    private static async Task NoteStartAsync(LocalBroker broker, FileMemory memory, CancellationToken ct)
    {
        IReadOnlyList<ClusterNode> nodes = (await broker.Cluster.ReadAsync(isFresh: true).WaitAsync(ct))?.Nodes ?? [];
        await memory.NoteStartAsync(broker.NodeId ?? 0, nodes.Where(node => !node.HasExpired).Select(node => node.NodeId).ToHashSet(), ct);
    }

    private async Task RunAsync(Engine engine, CancellationToken ct)
    {
        try
        {
            Plan plan = await AttemptAsync(engine, only: null, ct);
            for (TimeSpan pause = TimeSpan.FromSeconds(1); Report(plan); pause = pause * 2 < PauseMax ? pause * 2 : PauseMax)
            {
                _released.TrySetResult();
                await Task.Delay(pause, ct);
                plan = await AttemptAsync(engine, plan.Memory.IsOutdated ? null : OpenEntriesOf(plan), ct);
            }
            log.AppliedFile(path, Skipped.Count);
        }
        catch (Exception) when (ct.IsCancellationRequested)
        {
            // The next start makes the remaining changes.
        }
        catch (Exception e)
        {
            Skipped = [FileMistake.Describe(path, 0, e.Message)];
            log.ApplyFailed(path, e);
        }
        finally
        {
            _released.TrySetResult();
        }
    }

    // Servers that start together plan the same changes. The loser of such a race finds them done in its second plan.
    private async Task<Plan> AttemptAsync(Engine engine, IReadOnlySet<Entry>? only, CancellationToken ct)
    {
        Plan plan = await MakeAsync(engine, only, ct);
        return plan.Problems.TrueForAll(CanPass) ? plan : await MakeAsync(engine, only, ct);
    }

    private async Task<Plan> MakeAsync(Engine engine, IReadOnlySet<Entry>? only, CancellationToken ct)
    {
        Caller server = new(engine.Access, Login.Server, new Origin(FrontEnd.Grpc, IPAddress.Loopback, "--apply"));
        FileMemory memory = declaration.OpenMemory(engine.Access, engine.OtherGroups.Own, isOfStart: true);
        Plan plan = new(engine.Broker, engine.Registry.Parts, server, memory, ct) { Only = only };
        if (!await plan.TryAsync(default, _ => NoteStartAsync(engine.Broker, memory, ct)))
        {
            return plan;
        }
        await declaration.PlanAsync(plan);
        foreach (Change change in plan.Changes)
        {
            if (change.Loss is { } loss)
            {
                plan.Refuse(change.Place, $"{loss} Confirm that with 'streamctl apply'.");
            }
            else if (await plan.MakeAsync(change))
            {
                log.AppliedChange(change.Description);
            }
        }
        await declaration.RememberAsync(plan);
        return plan;
    }

    // Returns whether to try again.
    private bool Report(Plan plan)
    {
        foreach (string warning in plan.Warnings.Select(warning => Describe(path, warning)).Where(_loggedWarnings.Add))
        {
            log.ApplyWarns(warning);
        }
        Skipped = [.. plan.Problems.Select(problem => Describe(path, problem))];
        foreach ((Problem problem, string text) in plan.Problems.Zip(Skipped).Where(pair => !_warned.Contains(pair.Second)))
        {
            log.ApplyWarns($"{text} {(CanPass(problem) ? "The server keeps trying." : "The server skips this change.")}");
        }
        _warned = [.. Skipped];

        // The servers with the newer version may all go.
        return plan.Problems.Exists(CanPass) || plan.Memory.IsOutdated;
    }
}
