using System.Diagnostics.Metrics;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Security;
using StreamHouse.Replication.Calls;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Security;

/// <summary>Creates the access control of test servers.</summary>
internal static class TestAccess
{
    /// <summary>Limits that no test reaches.</summary>
    public static LimitOptions NoLimits { get; } =
        new() { FailuresPerSecondMax = 1_000_000, ConnectionsPerSecondMax = 1_000_000, WrongPasswordsPerSecondMax = 1_000_000 };

    /// <summary>Lets every client do everything.</summary>
    public static AccessControl Open() => Create(new SecurityOptions { Logins = false });

    public static AccessControl Create(
        SecurityOptions options, IAccessStore? store = null, LimitOptions? limits = null, TimeProvider? clock = null, ILogger? log = null) => new(
        store ?? new MemoryAccessStore(), options, limits ?? NoLimits, new Meter("test"), clock ?? PacedClock.Instance, log ?? NullLogger.Instance);

    public static BackgroundLoops Loops(TimeProvider? clock = null) => new(_ => { }, clock ?? PacedClock.Instance, NullLogger.Instance);
}

/// <summary>Keeps rules in memory.</summary>
internal sealed class MemoryAccessStore : IAccessStore
{
    private readonly Lock _lock = new();
    private AccessDocuments _stored = new(0, new Dictionary<string, string>());

    /// <summary>Runs after each read and each change, before its answer. It may wait or throw.</summary>
    public Func<string, Task> BeforeAnswer { get; set; } = _ => Task.CompletedTask;

    /// <summary>Whether it refuses the newer argument of a read, as a leader of the metadata with version 0.6 does.</summary>
    public bool IsOlder { get; set; }

    public async Task<AccessDocuments?> ReadAccessAsync(long knownVersion, bool? takesChanges, CancellationToken ct)
    {
        if (IsOlder && takesChanges is not null)
        {
            throw CallFailure.Of(new JsonException($"It does not know the argument {nameof(takesChanges)}.")).ToException();
        }
        AccessDocuments stored = Volatile.Read(ref _stored);
        await BeforeAnswer("read");
        return stored.Version == knownVersion ? null : stored;
    }

    public async Task<bool> TryChangeAccessAsync(long knownVersion, IReadOnlyDictionary<string, string?> changes, CancellationToken ct)
    {
        lock (_lock)
        {
            if (_stored.Version != knownVersion)
            {
                return false;
            }
            _stored = new AccessDocuments(
                knownVersion + 1,
                _stored.ById.Where(d => !changes.ContainsKey(d.Key)).Concat(changes.Where(c => c.Value is not null)!).ToDictionary());
        }
        await BeforeAnswer("change");
        return true;
    }
}
