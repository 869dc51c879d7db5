using StreamHouse.Broker;
using StreamHouse.Broker.Metadata;
using StreamHouse.Storage.Checkpoints;

namespace StreamHouse.Storage.Backups;

/// <summary>What backups, restores and drills get from the program that runs them.</summary>
public sealed record RecoveryContext(TimeProvider Clock, IRandomSource Random)
{
    /// <summary>Chooses the newest checkpoint at or before this time.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>Whether to run the checks, and change nothing.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Whether to continue although some records cannot come back.</summary>
    public bool AcceptsLoss { get; init; }

    /// <summary>Decrypts the users.</summary>
    public RecoveryKey? Key { get; init; }

    /// <summary>Whether to continue although the users cannot come back.</summary>
    public bool AcceptsLostUsers { get; init; }

    /// <summary>Whether pruning may delete the backups of another era, although its cluster may still run.</summary>
    public bool PrunesAllHistories { get; init; }

    /// <summary>Gets a sentence when a long step begins.</summary>
    public Action<string> Announce { get; init; } = static _ => { };

    /// <summary>Gets the finished objects, and all. Its calls never overlap.</summary>
    public Action<ObjectCount, ObjectCount> Progress { get; init; } = static (_, _) => { };

    /// <summary>Refuses to install a checkpoint without its users, unless that is accepted. A dry run only reports the loss.</summary>
    internal void RequireUsers(CheckpointContents contents)
    {
        if (contents.LosesUsers(hasKey: Key is not null) && !AcceptsLostUsers && !IsDryRun)
        {
            string cause = contents.KeyId is null
                ? "A server of release 0.6.0 or older has written the checkpoint without them."
                : "They are encrypted: pass the servers' Recovery:KeyFile with --key-file.";
            throw Vault.Refuse($"Nothing was changed, because all users would be lost. {cause} To continue without them, pass --without-users.");
        }
    }
}
