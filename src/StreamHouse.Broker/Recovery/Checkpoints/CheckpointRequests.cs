using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Recovery.Checkpoints;

/// <summary>Gets checkpoints for clients. The request goes through the metadata, because another server may be the writer. Thread-safe.</summary>
internal sealed class CheckpointRequests(CheckpointServices services, CheckpointKeeper keeper)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan SkewMax = TimeSpan.FromMinutes(1);

    /// <summary>Reads the state of a cluster that may have checkpoints.</summary>
    public async Task<RecoveryState> ReadAsync(CancellationToken ct)
    {
        RecoveryState state = await services.Metadata.ReadRecoveryAsync(withChanges: false, ct);
        return services.Obstacle is { } obstacle ? throw new BrokerException(BrokerErrorCode.NoCheckpoint, obstacle) : state;
    }

    /// <summary>Finds the newest checkpoint at or before a time. Without a time it waits for a new one.</summary>
    public async Task<ChosenCheckpoint> ChooseAsync(DateTimeOffset? at, CancellationToken ct)
    {
        RecoveryState state = await ReadAsync(ct);
        return ChosenCheckpoint.Of(at is null ? await CreateAsync(ct) : state, names => Choose(names, at, state.Now), services.Latch);
    }

    /// <summary>Refuses a time in the future, unless a checkpoint has it. Then the clock was wrong at that checkpoint, or is wrong now.</summary>
    public static CheckpointName Choose(List<CheckpointName> names, DateTimeOffset? at, DateTimeOffset now)
    {
        if (at is { } time && time - now > SkewMax && !names.Exists(name => (time - name.TakenAt).Duration() <= SkewMax))
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidRequest,
                $"{CheckpointName.Format(time)} is in the future. It is {CheckpointName.Format(now)} now. A time without a zone is UTC."
                + (names.Exists(name => name.TakenAt - now > SkewMax) ? $" A clock is or was wrong. {CheckpointName.ListTimes(names)}" : ""));
        }
        return CheckpointName.Choose(names, at);
    }

    /// <summary>Waits for a checkpoint that begins after this call, and returns a state that has it.</summary>
    public async Task<RecoveryState> CreateAsync(CancellationToken ct)
    {
        AsyncSignal attempted = new(services.Clock);
        keeper.Attempted += attempted.Set;
        try
        {
            await using CancellationTokenRegistration cancelled = ct.UnsafeRegister(_ => attempted.Set(), null);
            long number = await services.Metadata.RequestCheckpointAsync(ct);
            keeper.Wake();
            for (long began = services.Clock.GetTimestamp(); services.Clock.GetElapsedTime(began) < WaitMax;)
            {
                await attempted.WaitAsync(LookInterval);
                RecoveryState state = await ReadAsync(ct);
                if (state.ListCheckpoints().Exists(hold => hold.Number >= number))
                {
                    return state;
                }
                if (state.Wanted == 0)
                {
                    throw new BrokerException(BrokerErrorCode.StorageFailed, $"The checkpoint has failed. {state.Failure}");
                }
            }
            throw new BrokerException(BrokerErrorCode.TimedOut, "No server has written a checkpoint within five minutes. Check that an agent runs.");
        }
        finally
        {
            keeper.Attempted -= attempted.Set;
        }
    }

    /// <summary>Keeps a checkpoint until the hold is released or expires.</summary>
    public async Task PinAsync(Guid hold, HoldKind kind, ChosenCheckpoint checkpoint, CancellationToken ct)
    {
        if (!await services.Metadata.PinCheckpointAsync(hold, kind, checkpoint.Name.Number, ct))
        {
            throw new BrokerException(
                BrokerErrorCode.NoCheckpoint, $"The checkpoint from {CheckpointName.Format(checkpoint.Name.TakenAt)} has just expired.");
        }
    }

    /// <summary>Ends a hold, and lets the metrics show a new backup.</summary>
    public async Task ReleaseAsync(Guid hold, bool isBackedUp, CancellationToken ct)
    {
        await services.Metadata.ReleaseHoldAsync(hold, isBackedUp, ct);
        keeper.Wake();
    }
}

/// <summary>One checkpoint among all that are usable.</summary>
internal sealed record ChosenCheckpoint(CheckpointName Name, CheckpointInfo Entry, List<CheckpointName> All)
{
    public static ChosenCheckpoint Of(RecoveryState state, Func<List<CheckpointName>, CheckpointName> choose, FailureLatch latch)
    {
        List<CheckpointInfo> entries = state.ListCheckpoints().ConvertAll(hold => hold.Checkpoint!);
        List<CheckpointName> names = entries.ConvertAll(entry => CheckpointName.TryParse(entry.Name)!);
        CheckpointName chosen = choose(names);
        Invariant.Check(names.Contains(chosen), "Only a usable checkpoint is chosen.", latch);
        return new(chosen, entries[names.IndexOf(chosen)], names);
    }
}
